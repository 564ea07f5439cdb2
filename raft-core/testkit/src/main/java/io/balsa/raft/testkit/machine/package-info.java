/**
 * Simulated machines that run real servers and clients, and their faults. {@code SimCluster} runs a user's application on them.
 *
 * <p>Depends on {@code world}. All state belongs to the events of one world.
 */
@NullMarked
package io.balsa.raft.testkit.machine;

import org.jspecify.annotations.NullMarked;
