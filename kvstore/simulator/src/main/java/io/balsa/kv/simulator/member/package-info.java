/** Simulated machines, on which members run with the code and the wiring of production. */
@NullMarked
package io.balsa.kv.simulator.member;

import org.jspecify.annotations.NullMarked;
