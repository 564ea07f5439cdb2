/**
 * Simulates two clusters of real servers, clients and administrators in one world, with a careless operator. The checks see only
 * what state machines, clients and the operator see. {@link io.balsa.raft.testkit.cluster.ClusterSeeds} runs a seed.
 *
 * <p>Depends on {@code world} and {@code machine}, and on the reports of {@code simulator}. All state belongs to the events of one world.
 */
@NullMarked
package io.balsa.raft.testkit.cluster;

import org.jspecify.annotations.NullMarked;
