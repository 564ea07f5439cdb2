package io.balsa.raft.spi;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A state machine that stores its state on disk. Each atomic write must also store the id of the last applied entry.
 *
 * <p>The node takes no periodic snapshots, because it can compact the log as soon as the state machine has flushed its
 * state. If a follower needs entries that are already compacted, the leader captures a snapshot for this follower.
 *
 * <p>After a crash, the recovered state can be older than one that clients have seen. {@code RaftNode.query} never shows
 * such a state, in any read mode. If you read the state without the node, first wait for one query after each start.
 */
public interface DurableStateMachine<R> extends StateMachine<R> {

  /**
   * Returns the last entry that the recovered state contains, or {@link EntryId#ZERO} for a new state.
   *
   * <p>Called once, on the apply thread, before any other method. The node then applies all entries after the returned
   * one.
   */
  EntryId lastApplied();

  /**
   * Makes the state durable, including the effects of all entries that were applied before the call.
   *
   * <p>Called on a background thread before the log is compacted. Other methods may be called at the same time, but
   * {@code flush} is never called concurrently with itself. An exception stops the node, except a
   * {@link io.balsa.raft.model.StorageException.Retryable}, after which the node repeats the call.
   *
   * @return an applied entry; the effects of this entry and of all entries before it are durable
   */
  EntryId flush();

  /**
   * Returns a checksum that is equal for equal states, unlike the snapshots of most databases. The simulator compares replicas
   * by it. May read the whole state. By default, returns empty.
   */
  default OptionalLong checksum() {
    return OptionalLong.empty();
  }

  /** Returns the storage for the session table. By default, returns empty: the state machine can't have sessions. */
  default Optional<SessionRows> sessionRows() {
    return Optional.empty();
  }

  /**
   * Numbered rows that a state machine stores for {@code SessionStateMachine}. A number can be negative.
   * The rows are part of its flushes and
   * snapshots, but not of its {@link #checksum}, because they differ between replicas. Called by one thread at a time.
   */
  interface SessionRows {
    /** Returns a row. Called when the state machine is wrapped, and after each restore. */
    Optional<Bytes> get(int number);

    /**
     * Runs a task that applies entries and changes rows, and then stores all effects in one atomic write.
     *
     * @throws io.balsa.raft.model.StorageException.Retryable if the disk is full. The next call must store these effects too
     */
    void atomically(Runnable task);

    /** Stores a row. Called only within {@link #atomically}. */
    void put(int number, Bytes row);

    /** Deletes a row. Called only within {@link #atomically}. */
    void delete(int number);
  }
}
