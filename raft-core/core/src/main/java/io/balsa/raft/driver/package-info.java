/**
 * Runs the protocol core: provides its threads, queues, timers and I/O.
 *
 * <p>Depends on {@code protocol}, {@code spi}, {@code message}, {@code model} and {@code failpoint}. Each host has one
 * event loop ({@link io.balsa.raft.driver.EventLoop}), one log writer ({@link io.balsa.raft.driver.LogWriter}),
 * apply threads ({@link io.balsa.raft.driver.ApplyThreads}), and thread pools for slow log reads and snapshots
 * ({@link io.balsa.raft.driver.HostExecutors}). The Javadoc of each class names the threads that may call the class.
 */
@NullMarked
package io.balsa.raft.driver;

import org.jspecify.annotations.NullMarked;
