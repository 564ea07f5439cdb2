/**
 * Proposals that a leader has appended but not committed, or that a follower has forwarded to the leader. Depends on
 * {@code model} only. Not thread-safe.
 */
@NullMarked
package io.balsa.raft.protocol.proposal;

import org.jspecify.annotations.NullMarked;
