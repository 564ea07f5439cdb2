/**
 * File systems for storage tests: one in memory that simulates the worst power failures that POSIX permits, and a
 * wrapper that fails at a chosen call.
 *
 * <p>Depends only on {@code file.disk}.
 */
@NullMarked
package io.balsa.raft.testkit.disk;

import org.jspecify.annotations.NullMarked;
