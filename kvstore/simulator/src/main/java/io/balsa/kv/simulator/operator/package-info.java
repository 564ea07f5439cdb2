/** The simulated operator, who changes the members of the cluster. */
@NullMarked
package io.balsa.kv.simulator.operator;

import org.jspecify.annotations.NullMarked;
