/**
 * The values that all other packages share. All types are immutable and thread-safe.
 *
 * <p>Applications use these types:
 * <ul>
 * <li>{@link io.balsa.raft.model.Bytes}: a command
 * <li>{@link io.balsa.raft.model.NodeId} and {@link io.balsa.raft.model.GroupId}: the names of nodes and groups
 * <li>{@link io.balsa.raft.model.RaftConfig}: timeouts and limits
 * <li>{@link io.balsa.raft.model.MembershipChange}: adds and removes members of a running group
 * <li>{@link io.balsa.raft.model.RejectReason}: why a command wasn't accepted
 * </ul>
 *
 * <p>The other types describe the log, for authors of stores. The package depends on {@code invariant} only.
 */
@NullMarked
package io.balsa.raft.model;

import org.jspecify.annotations.NullMarked;
