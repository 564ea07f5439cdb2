/**
 * A leader's view of its followers' logs, and the flow control for each follower (paper §5.3). Depends on {@code model}
 * only. Not thread-safe.
 */
@NullMarked
package io.balsa.raft.protocol.replication;

import org.jspecify.annotations.NullMarked;
