/** Clients of the Lease service, and the oracles for the lifetimes of leases and their keys. */
@NullMarked
package io.balsa.kv.simulator.lease;

import org.jspecify.annotations.NullMarked;
