/**
 * The messages between nodes, with fields named as in Figure 2 of the Raft paper. Depends on {@code model} only. All
 * types are immutable and thread-safe.
 */
@NullMarked
package io.balsa.raft.message;

import org.jspecify.annotations.NullMarked;
