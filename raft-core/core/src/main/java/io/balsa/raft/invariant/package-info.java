/** Assertions that are always enabled. Depends on no other package. Thread-safe. */
@NullMarked
package io.balsa.raft.invariant;

import org.jspecify.annotations.NullMarked;
