/**
 * The interfaces that applications and extensions implement. An application needs only a
 * {@link io.balsa.raft.spi.StateMachine}.
 *
 * <p>A state machine applies commands, and writes and reads snapshots of its state. It defines the format of both. This
 * one replicates a number:
 *
 * <pre>{@code
 * // The replicated state: one number. Only the apply thread uses it, so it needs no lock.
 * public static final class Counter implements StateMachine<Long> {
 *   long value;
 *
 *   @Override
 *   public Long apply(EntryId id, Bytes command) {
 *     value += command.getLong(0);
 *     return value;
 *   }
 *
 *   @Override
 *   public Snapshot capture() {
 *     long captured = value; // another thread writes the copy later
 *     return sink -> sink.writeLong(captured);
 *   }
 *
 *   @Override
 *   public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
 *     value = snapshot.readLong();
 *   }
 * }
 * }</pre>
 *
 * <p>All replicas apply the same commands in the same order and must reach the same state. The result of a command may
 * therefore depend only on the command and the previous state, never on the clock, random numbers or the order of a hash
 * map. The simulator in the test kit finds such mistakes. To refuse a command, throw a
 * {@link io.balsa.raft.spi.StateMachine.CommandRefusedException}.
 *
 * <p>{@link io.balsa.raft.spi.LogStore}, {@link io.balsa.raft.spi.SnapshotStore} and
 * {@link io.balsa.raft.spi.Transport} are for extensions. The test kit has a contract test suite for each of them.
 * The package depends on {@code message} and {@code model}.
 */
@NullMarked
package io.balsa.raft.spi;

import org.jspecify.annotations.NullMarked;
