/** The members' peer ports on the simulated network, with the connections and the handshake of the TCP transport. */
@NullMarked
package io.balsa.kv.simulator.peer;

import org.jspecify.annotations.NullMarked;
