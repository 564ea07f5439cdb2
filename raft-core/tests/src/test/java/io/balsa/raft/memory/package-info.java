/** Tests of the in-memory stores and network. */
@NullMarked
package io.balsa.raft.memory;

import org.jspecify.annotations.NullMarked;
