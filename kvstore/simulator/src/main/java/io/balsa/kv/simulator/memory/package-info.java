/** Greedy and stalled clients, and the oracle for the memory plan. */
@NullMarked
package io.balsa.kv.simulator.memory;

import org.jspecify.annotations.NullMarked;
