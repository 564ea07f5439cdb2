/**
 * The Raft protocol as a deterministic state machine, which handles inputs and returns their effects as
 * {@link io.balsa.raft.protocol.Ready}. It implements Figure 2 and §5 to §8 of the Raft paper and, from the thesis,
 * pre-vote (§9.6), check-quorum (§6.2), leadership transfer (§3.10) and ReadIndex (§6.4).
 *
 * <p>Depends on {@code message} and {@code model}. The protocol core uses no threads, locks, clocks, I/O, logging or
 * unseeded randomness, so the same inputs and the same seed produce the same outputs on every JVM. Not thread-safe: all
 * calls, including those to the sub-packages, must come from one thread.
 */
@NullMarked
package io.balsa.raft.protocol;

import org.jspecify.annotations.NullMarked;
