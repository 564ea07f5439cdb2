/**
 * Failure detection between hosts, shared by all quiescent groups. Depends on {@code model} and {@code message}. Not
 * thread-safe.
 */
@NullMarked
package io.balsa.raft.protocol.liveness;

import org.jspecify.annotations.NullMarked;
