/** Simple and joint majorities, independent of the rest of the protocol. Depends on {@code model} only. Immutable. */
@NullMarked
package io.balsa.raft.protocol.quorum;

import org.jspecify.annotations.NullMarked;
