/**
 * Runs the protocol core: provides its queues, timers and I/O. All time, randomness and concurrency come from a
 * {@link io.balsa.raft.spi.RaftRuntime}, and no step waits for a peer, a timer or disk space (decision 39).
 *
 * <p>Depends on {@code protocol}, {@code spi}, {@code message}, {@code model}, {@code retry} and {@code failpoint}. Each host has one
 * event loop ({@link io.balsa.raft.driver.EventLoop}), one log writer ({@link io.balsa.raft.driver.LogWriter}),
 * apply threads ({@link io.balsa.raft.driver.ApplyThreads}), and pools for slow log reads and snapshots
 * ({@link io.balsa.raft.driver.HostContext}). The Javadoc of each class names the threads that may call the class.
 */
@NullMarked
package io.balsa.raft.driver;

import org.jspecify.annotations.NullMarked;
