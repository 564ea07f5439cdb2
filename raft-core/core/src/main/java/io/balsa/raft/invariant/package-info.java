/** Assertions that are always enabled. Depends on no other package. Thread-safe. */
@Internal
@NullMarked
package io.balsa.raft.invariant;

import io.balsa.raft.model.Internal;
import org.jspecify.annotations.NullMarked;
