/**
 * Simulates an operator who empties, damages, rolls back, swaps, moves and copies the directories of any subset of a cluster's servers,
 * and then follows their advice. {@link io.balsa.raft.testkit.careless.CarelessSeeds} runs a seed.
 *
 * <p>Depends on {@code world}, and on the reports of {@code simulator}. All state belongs to the events of one world.
 */
@NullMarked
package io.balsa.raft.testkit.careless;

import org.jspecify.annotations.NullMarked;
