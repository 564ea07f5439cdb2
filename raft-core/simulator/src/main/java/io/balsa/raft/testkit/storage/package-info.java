/**
 * Tests of recovery: damage to real directories, and workloads that crash or fail at each call of a disk.
 *
 * <p>Depends on {@code disk}.
 */
@NullMarked
package io.balsa.raft.testkit.storage;

import org.jspecify.annotations.NullMarked;
