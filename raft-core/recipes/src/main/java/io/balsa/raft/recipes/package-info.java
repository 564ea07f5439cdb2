/**
 * Ready-made solutions on top of {@link io.balsa.raft.RaftNode}.
 *
 * <ul>
 *   <li>{@link io.balsa.raft.recipes.ReplicatedObjects}: objects of the application whose methods run on every node, and
 *       ready-made maps, counters and locks. Read {@code docs/library/replicated-objects.md} first.
 *   <li>{@link io.balsa.raft.recipes.LeaderTask}: a task that runs only while this node is the leader.
 * </ul>
 *
 * <p>Depends on the exported packages of {@code io.balsa.raft}.
 */
@NullMarked
package io.balsa.raft.recipes;

import org.jspecify.annotations.NullMarked;
