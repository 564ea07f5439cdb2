/** The promises of the cluster as a whole: durability, equal states, true member lists, and liveness. */
@NullMarked
package io.balsa.kv.simulator.oracle;

import org.jspecify.annotations.NullMarked;
