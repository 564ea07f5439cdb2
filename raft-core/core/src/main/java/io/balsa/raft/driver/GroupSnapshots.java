package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Serializes the access to one group's snapshots, and allows only one new snapshot at a time. Thread-safe. */
final class GroupSnapshots {
  private final GroupId group;
  private final SnapshotStore store;
  private final AtomicBoolean isReserved = new AtomicBoolean();
  private volatile Runnable onReleased = () -> {};

  GroupSnapshots(GroupId group, SnapshotStore store) {
    this.group = group;
    this.store = store;
  }

  /**
   * Reserves the right to write a snapshot until {@link #release}. Returns false if another snapshot has the
   * reservation. For a received snapshot, the reservation lasts until the state machine has restored it, because a
   * newer local snapshot would replace the received one.
   */
  boolean tryReserve() {
    return isReserved.compareAndSet(false, true);
  }

  void release() {
    isReserved.set(false);
    notifyReleased();
  }

  /** Sets the action that runs whenever a new snapshot may be possible. It can run on any thread. */
  void setReleaseListener(Runnable listener) {
    onReleased = listener;
  }

  void notifyReleased() {
    onReleased.run();
  }

  synchronized Optional<SnapshotMeta> latest() {
    return store.latest(group);
  }

  synchronized InputStream open(SnapshotMeta meta) {
    return store.open(group, meta);
  }

  record Opened(SnapshotMeta meta, InputStream content) {}

  /**
   * Opens the latest snapshot if it covers the index. The check and the opening share one lock, so that a newer snapshot can't
   * replace the snapshot in between.
   */
  synchronized Optional<Opened> openCovering(long index) {
    return latest().filter(meta -> meta.index() >= index).map(meta -> new Opened(meta, open(meta)));
  }

  synchronized SnapshotStore.Writer create(SnapshotMeta meta) {
    return store.create(group, meta);
  }

  synchronized SnapshotStore.Writer receive(SnapshotMeta meta) {
    return store.receive(group, meta);
  }

  synchronized Optional<SnapshotStore.Writer> receiveFiles(
      SnapshotMeta meta, Bytes head, long totalBytes) {
    return store.receiveFiles(group, meta, head, totalBytes);
  }

  synchronized Optional<InputStream> openPartial() {
    return store.openPartial(group);
  }

  boolean hasPartial() {
    try (InputStream partial = openPartial().orElse(null)) {
      return partial != null;
    } catch (IOException e) {
      throw new StorageException(group + ": can't close the partial snapshot", e);
    }
  }

  synchronized void deletePartial() {
    store.deletePartial(group);
  }

  synchronized void delete() {
    store.delete(group);
  }

  /** Commits the snapshot, unless it is obsolete: duplicated chunks can restart the transfer of an old snapshot. */
  synchronized void commit(SnapshotStore.Writer writer, SnapshotMeta meta) {
    boolean isNewer = latest().map(latest -> latest.index() < meta.index()).orElse(true);
    if (isNewer) {
      writer.commit();
    }
  }
}
