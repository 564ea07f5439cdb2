/** One run of the store: its phases, its supervised cluster, and the interface of its workloads. */
@NullMarked
package io.balsa.kv.simulator.run;

import org.jspecify.annotations.NullMarked;
