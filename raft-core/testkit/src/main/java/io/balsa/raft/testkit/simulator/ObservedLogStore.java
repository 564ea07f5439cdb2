package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Reports the default group's calls of a log store to the {@link ExpectedLog}, and lets the node crash at their {@link
 * CrashPoint}s.
 */
final class ObservedLogStore implements LogStore {
  private final Incarnation life;
  private final LogStore store;
  private final ExpectedLog expected;

  ObservedLogStore(Incarnation life, LogStore store) {
    this.life = life;
    this.store = store;
    this.expected = life.node().log();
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
    RestoredState restored = store.open(group);
    if (group.equals(GroupId.DEFAULT)) {
      List<Entry> entries =
          store.read(group, restored.base().index() + 1, restored.lastIndex() + 1, Long.MAX_VALUE);
      life.observe(() -> expected.onRecovered(restored, entries));
      life.pass(CrashPoint.RECOVERY_LOG_READ);
    }
    return restored;
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    life.pass(CrashPoint.WRITE_SUBMITTED);
    List<PersistBatch> own = new ArrayList<>(batches);
    own.removeIf(batch -> !batch.group().equals(GroupId.DEFAULT));
    long lastIndex = expected.durable().lastIndex();
    if (!own.isEmpty()) {
      life.observe(this::checkCache);
      expected.onWriting(own);
    }
    own.forEach(batch -> passPoints(batch, lastIndex, false));
    store.persist(batches);
    if (batches.stream()
        .anyMatch(batch -> batch.hardState().filter(HardState::isTombstone).isPresent())) {
      life.observe(life.node()::onTombstoneWritten);
    }
    life.pass(CrashPoint.FLUSH_DONE);
    if (!own.isEmpty()) {
      life.observe(expected::onWritten);
    }
    own.forEach(batch -> passPoints(batch, lastIndex, true));
  }

  /**
   * Checks that the entries that wait for the disk are cached, even beyond the cache's budget, because the cache has their only
   * readable copy.
   */
  private void checkCache() {
    SimNode<?> node = life.node();
    if (node.isSettled() && !node.isWitness() && !node.raftNode().stopped().isDone()) {
      long cached = node.raftNode().status().cachedBytes();
      long unwritten = expected.unwrittenBytes();
      if (cached < unwritten) {
        throw new PropertyViolation(
            "UnwrittenEntriesCached",
            "%s caches %d bytes, but %d wait for its disk".formatted(node.id(), cached, unwritten));
      }
    }
  }

  private void passPoints(PersistBatch batch, long lastIndexBefore, boolean isDurable) {
    if (batch.hardState().isPresent()) {
      life.pass(isDurable ? CrashPoint.HARD_STATE_DURABLE : CrashPoint.HARD_STATE_SUBMITTED);
    }
    if (batch.resetTo().isPresent()) {
      if (!life.node().isRunning() && batch.resetTo().get().index() > 0) {
        life.simulation().reached(Coverage.RECOVERY_FROM_SNAPSHOT_ONLY);
      }
      life.pass(isDurable ? CrashPoint.RESET_DURABLE : CrashPoint.RESET_SUBMITTED);
    }
    for (Entry entry : batch.entries()) {
      if (entry.index() <= lastIndexBefore) {
        life.pass(isDurable ? CrashPoint.TRUNCATION_DURABLE : CrashPoint.TRUNCATION_SUBMITTED);
      }
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        life.pass(isDurable ? CrashPoint.MEMBERSHIP_DURABLE : CrashPoint.MEMBERSHIP_SUBMITTED);
      }
    }
  }

  @Override
  public long sizeBytes(GroupId group, long fromIndex, long toIndex) {
    return store.sizeBytes(group, fromIndex, toIndex);
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    life.process().charge(life.simulation().swarm().readEntriesNanos);
    List<Entry> entries = store.read(group, fromIndex, toIndex, bytesMax);
    life.simulation().reached(entries.isEmpty() ? Coverage.LOG_READ_TOO_LATE : Coverage.LOG_READ);
    return entries;
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    life.pass(CrashPoint.COMPACTION_SUBMITTED);
    if (group.equals(GroupId.DEFAULT)) {
      life.observe(() -> expected.durable().compact(base));
    }
    store.compact(group, base);
    life.pass(CrashPoint.COMPACTION_DONE);
  }

  @Override
  public void checkFiles() {
    store.checkFiles();
  }

  @Override
  public void close() {
    store.close();
  }
}
