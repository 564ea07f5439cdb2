package io.balsa.raft.spi;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import java.io.InputStream;
import java.util.Optional;

/**
 * Stores the latest committed snapshot of each group. At most one new snapshot per group is written at a time.
 *
 * <p>The store is called on the host's apply, snapshot and log reader threads, and on the thread that opens a group.
 * Calls for the same group never run concurrently. A {@link StorageException} stops the node. If the disk is full, a
 * {@link Writer} may throw a {@link StorageException.Retryable}; the node then discards the new snapshot and continues.
 */
public interface SnapshotStore extends AutoCloseable {

  /**
   * Returns the latest committed snapshot. Ignores the remains of uncommitted snapshots.
   *
   * @throws StorageException if the store can't be read
   */
  Optional<SnapshotMeta> latest(GroupId group);

  /**
   * Starts a new snapshot, which becomes visible with {@link Writer#commit}. Discards any previous uncommitted snapshot
   * of the group. Nothing needs to be durable on return.
   */
  Writer create(GroupId group, SnapshotMeta meta);

  /**
   * Like {@link #create}, for a snapshot from a peer. If the writer is closed or the process ends before the commit, the
   * store may keep the written bytes as the group's <em>partial snapshot</em>. By default, it doesn't, and an aborted
   * transfer starts from the beginning.
   */
  default Writer receive(GroupId group, SnapshotMeta meta) {
    return create(group, meta);
  }

  /**
   * Like {@link #receive}, but stores a snapshot of {@link Snapshot#ofFiles} as separate files, which a {@link DurableStateMachine} can
   * adopt without a copy. Only {@code FileSnapshotStore} does so; a store that wraps it should forward this call.
   *
   * @param head the first chunk, which the caller then also passes to the writer
   * @param totalBytes the {@linkplain Snapshot#sizeBytes size} of the snapshot
   * @return empty if the caller must use {@link #receive} instead
   */
  default Optional<Writer> receiveFiles(
      GroupId group, SnapshotMeta meta, Bytes head, long totalBytes) {
    return Optional.empty();
  }

  /**
   * Opens the partial snapshot, if any. It should stay the same while a writer of the group is open, and skip without reading.
   * It may be truncated or corrupt, because the node verifies all bytes that it reuses.
   */
  default Optional<InputStream> openPartial(GroupId group) {
    return Optional.empty();
  }

  /** Deletes the partial snapshot, if any. Called while the group has no open writer. Needn't be durable. */
  default void deletePartial(GroupId group) {}

  /**
   * Opens the snapshot that {@link #latest} returned. If the content is corrupt, the stream throws an
   * {@link java.io.IOException} instead of returning wrong bytes. After {@link #receiveFiles}, it throws at the end of the corrupt file.
   *
   * @throws StorageException if the snapshot doesn't exist or its header is corrupt
   */
  InputStream open(GroupId group, SnapshotMeta meta);

  /** Deletes the group's committed snapshot, if there is one. The deletion must be durable on return. */
  void delete(GroupId group);

  @Override
  void close();

  /** Writes one snapshot. Used by one thread at a time. */
  interface Writer extends AutoCloseable {
    void write(Bytes chunk);

    /** Returns the number of bytes written. */
    long size();

    /**
     * Returns a task that flushes a part of the written bytes, if that shortens {@link #commit}. The node runs one such task at a time on
     * another thread, while it continues to write. Before it commits or closes the writer, it awaits the task or drops it. If the task
     * throws a {@link StorageException}, the node doesn't commit.
     */
    default Optional<Runnable> nextFlush() {
      return Optional.empty();
    }

    /**
     * Makes the snapshot durable, then makes it visible, and finally deletes older snapshots.
     *
     * @throws StorageException if the snapshot may not be durable
     * @throws IllegalStateException if the snapshot was already committed, or was discarded by a later call of
     *     {@link SnapshotStore#create}
     */
    void commit();

    /** Discards the snapshot unless it was committed. */
    @Override
    void close();
  }
}
