package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** A log store whose disk can be made to fail, to stall or to be full. */
final class FaultyLogStore implements LogStore {
  private final LogStore store;
  private boolean stalled;
  private volatile boolean broken;
  private volatile boolean failed;
  private volatile boolean full;
  private volatile EntryId commitHint = EntryId.ZERO;
  private volatile boolean calledAfterFailure;

  FaultyLogStore(LogStore store) {
    this.store = store;
  }

  /** Makes all further writes fail, including those that wait for a stalled disk. */
  synchronized void breakDisk() {
    broken = true;
    notifyAll();
  }

  /** Blocks all further writes until the disk breaks or resumes. */
  synchronized void stall() {
    stalled = true;
  }

  /** Sets whether writes fail because the disk is full. */
  void setFull(boolean isFull) {
    full = isFull;
  }

  /** Unblocks the writes of a stalled disk. */
  synchronized void resume() {
    stalled = false;
    notifyAll();
  }

  private synchronized void awaitDisk() {
    try {
      while (stalled && !broken) {
        wait();
      }
    } catch (InterruptedException e) {
      throw new StorageException("interrupted while the disk stalls", e);
    }
  }

  boolean calledAfterFailure() {
    return calledAfterFailure;
  }

  @Override
  public SortedMap<GroupId, HardState> groups() {
    return store.groups();
  }

  @Override
  public Optional<Bytes> readIdentity() {
    return store.readIdentity();
  }

  @Override
  public void writeIdentity(Bytes identity) {
    store.writeIdentity(identity);
  }

  @Override
  public RestoredState open(GroupId group) {
    return store.open(group);
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    calledAfterFailure |= failed;
    awaitDisk();
    if (broken) {
      failed = true;
      throw new StorageException("the disk was broken by the test");
    }
    if (full) {
      throw new StorageException.Retryable("the disk was filled by the test");
    }
    store.persist(batches);
    batches.forEach(batch -> batch.hardState().ifPresent(state -> commitHint = state.commitHint()));
  }

  /** Returns the committed entry that the node has last stored in its hard state. */
  EntryId commitHint() {
    return commitHint;
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    return store.read(group, fromIndex, toIndex, bytesMax);
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    store.compact(group, base);
  }

  @Override
  public void close() {
    store.close();
  }
}
