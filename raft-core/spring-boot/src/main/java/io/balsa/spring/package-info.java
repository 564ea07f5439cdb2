/**
 * Runs a {@link io.balsa.raft.server.RaftServer} or a {@link io.balsa.raft.server.RaftClient} in a Spring Boot application,
 * and offers its locks to Spring Integration and ShedLock. {@link io.balsa.spring.RaftProperties} lists the settings.
 */
@NullMarked
package io.balsa.spring;

import org.jspecify.annotations.NullMarked;
