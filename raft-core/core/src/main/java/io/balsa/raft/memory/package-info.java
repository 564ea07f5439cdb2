/**
 * In-memory implementations of the stores and the transport, for tests, simulators and examples. While the process
 * runs, they satisfy the same contracts as the durable implementations.
 *
 * <p>Depends on {@code spi}, {@code message} and {@code model}. The stores start no threads. Each transport has one
 * thread, which delivers messages.
 */
@NullMarked
package io.balsa.raft.memory;

import org.jspecify.annotations.NullMarked;
