/**
 * Runs a replica of a Raft group in a Spring Boot application, version 3 or 4.
 *
 * <p>Define a {@link io.balsa.raft.spi.StateMachine} as a bean and set {@code balsa.raft.node-id} and
 * {@code balsa.raft.peers}. The application context then contains a {@link io.balsa.raft.RaftNode}. With Actuator, the
 * node also has a health indicator and metrics. See {@link io.balsa.spring.RaftProperties} for all settings.
 */
@NullMarked
package io.balsa.spring;

import org.jspecify.annotations.NullMarked;
