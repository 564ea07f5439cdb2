/** Tests a whole application in the deterministic simulator. Start at {@link io.balsa.raft.testkit.SimCluster}. */
@NullMarked
package io.balsa.raft.testkit;

import org.jspecify.annotations.NullMarked;
