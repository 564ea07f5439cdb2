/** Clients of the Watch service, and the oracles for their events. */
@NullMarked
package io.balsa.kv.simulator.watch;

import org.jspecify.annotations.NullMarked;
