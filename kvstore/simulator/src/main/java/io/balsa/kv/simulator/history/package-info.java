/** The revisions of a cluster, against which the oracles check what clients see. */
@NullMarked
package io.balsa.kv.simulator.history;

import org.jspecify.annotations.NullMarked;
