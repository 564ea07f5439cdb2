/**
 * Linearizable reads that append no log entry. After the leader has confirmed its leadership, any replica that has
 * applied the read index can answer the read (thesis §6.4). Depends on {@code model} and {@code quorum}. Not
 * thread-safe.
 */
@NullMarked
package io.balsa.raft.protocol.read;

import org.jspecify.annotations.NullMarked;
