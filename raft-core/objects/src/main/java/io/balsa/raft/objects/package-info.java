/**
 * Java objects whose methods run on every replica of a group: the application's own
 * {@link io.balsa.raft.objects.ReplicatedObject}, a map, a counter, and tasks that run only on the leader. Read
 * {@code docs/library/replicated-objects.md} first.
 *
 * <p>Depends on the public API of {@code io.balsa.raft.server}.
 */
@NullMarked
package io.balsa.raft.objects;

import org.jspecify.annotations.NullMarked;
