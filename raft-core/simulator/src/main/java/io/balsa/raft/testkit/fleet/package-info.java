/**
 * Simulates a fleet of real servers, clients and administrators, and an operator who follows their advice. Two workloads choose the
 * faults, the calls and the checkers: {@link io.balsa.raft.testkit.fleet.ClusterSeeds} and {@link
 * io.balsa.raft.testkit.fleet.CarelessSeeds}. The checkers see only what state machines, clients and the operator see.
 *
 * <p>Depends on {@code world} and {@code machine}, and on the reports of {@code simulator}. All state belongs to the events of one world.
 */
@NullMarked
package io.balsa.raft.testkit.fleet;

import org.jspecify.annotations.NullMarked;
