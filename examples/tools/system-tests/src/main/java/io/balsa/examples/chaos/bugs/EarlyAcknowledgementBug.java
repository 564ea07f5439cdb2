package io.balsa.examples.chaos.bugs;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A planted bug: reports batches as durable while they are only in memory, and writes them up to two seconds later. A killed
 * process loses entries that it has acknowledged.
 */
final class EarlyAcknowledgementBug implements LogStore {
  private static final long DELAY_NANOS = 2_000_000_000;

  private final LogStore store;

  // Guarded by this.
  private final List<PersistBatch> pending = new ArrayList<>();
  private long pendingSince;

  EarlyAcknowledgementBug(LogStore store) {
    this.store = store;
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
  public synchronized void persist(List<PersistBatch> batches) {
    if (pending.isEmpty()) {
      pendingSince = System.nanoTime();
    }
    pending.addAll(batches);
    if (System.nanoTime() - pendingSince > DELAY_NANOS) {
      write();
    }
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    write();
    return store.read(group, fromIndex, toIndex, bytesMax);
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    write();
    store.compact(group, base);
  }

  @Override
  public void close() {
    write();
    store.close();
  }

  private synchronized void write() {
    if (!pending.isEmpty()) {
      store.persist(List.copyOf(pending));
      pending.clear();
    }
  }
}
