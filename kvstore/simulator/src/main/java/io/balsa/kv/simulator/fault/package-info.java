/** The faults of processes, disks, clocks and the network. */
@NullMarked
package io.balsa.kv.simulator.fault;

import org.jspecify.annotations.NullMarked;
