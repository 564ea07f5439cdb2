/**
 * A deterministic simulator for complete clusters. It runs in virtual time, and injects faults.
 * The same seed always produces the same run.
 *
 * <p>To test your own state machine, describe its commands in a {@link io.balsa.raft.testkit.simulator.SimWorkload}, and
 * run it in twenty simulated clusters:
 *
 * <pre>{@code
 * // Creates the state machine, random commands for it, and the result of a read.
 * static final SimWorkload<Counter> COUNTER =
 *     new SimWorkload<>() {
 *       @Override
 *       public Counter create() {
 *         return new Counter();
 *       }
 *
 *       @Override
 *       public Bytes command(SplittableRandom random, long number) {
 *         return Bytes.ofLong(number); // every command must be unique
 *       }
 *
 *       @Override
 *       public Object observe(Counter counter, long number) {
 *         return counter.value;
 *       }
 *     };
 *
 * @Test
 * void counterSurvivesTwentyClusters() {
 *   SimulationBatch.runFresh(20, SimOptions.of(COUNTER));
 * }
 * }</pre>
 *
 * <p>If the clients use sessions, as with replicated objects, implement
 * {@link io.balsa.raft.testkit.simulator.SimSessionWorkload} instead.
 *
 * <p>{@link io.balsa.raft.testkit.simulator.Simulator#run} runs a single seed.
 * {@link io.balsa.raft.testkit.simulator.Shrinker} reduces a failure to the simplest run that violates the same
 * property.
 *
 * <p>Each node is a real {@link io.balsa.raft.RaftHost} with file stores, on a simulated disk, network and clock.
 * The seed determines which kinds of
 * faults are enabled and how severe they are. Each run checks all properties of {@link io.balsa.raft.testkit.invariant}
 * after every event and all client results at the end. Each run ends with two liveness phases. First, the faults of a
 * majority end, and this majority must make progress. Then all other faults end, and all nodes must converge to the
 * same state.
 */
@NullMarked
package io.balsa.raft.testkit.simulator;

import org.jspecify.annotations.NullMarked;
