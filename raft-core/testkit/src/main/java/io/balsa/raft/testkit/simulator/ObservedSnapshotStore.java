package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.SnapshotStore;
import java.io.InputStream;
import java.util.Optional;

/** Tells a node which snapshot of the default group is durable, and passes the crash points of snapshots. */
final class ObservedSnapshotStore implements SnapshotStore {
  private final Incarnation life;
  private final SnapshotStore store;

  ObservedSnapshotStore(Incarnation life, SnapshotStore store) {
    this.life = life;
    this.store = store;
  }

  @Override
  public Optional<SnapshotMeta> latest(GroupId group) {
    Optional<SnapshotMeta> latest = store.latest(group);
    if (group.equals(GroupId.DEFAULT)) {
      life.node().setSnapshotIndex(latest.orElse(SnapshotMeta.NONE).index());
    }
    return latest;
  }

  @Override
  public Writer create(GroupId group, SnapshotMeta meta) {
    Writer writer = store.create(group, meta);
    return group.equals(GroupId.DEFAULT) ? new ObservedWriter(life, writer, meta) : writer;
  }

  @Override
  public InputStream open(GroupId group, SnapshotMeta meta) {
    return store.open(group, meta);
  }

  @Override
  public void delete(GroupId group) {
    store.delete(group);
  }

  @Override
  public void close() {
    store.close();
  }

  private record ObservedWriter(Incarnation life, Writer writer, SnapshotMeta meta)
      implements Writer {
    @Override
    public void write(Bytes chunk) {
      writer.write(chunk);
    }

    @Override
    public long size() {
      return writer.size();
    }

    @Override
    public void commit() {
      life.observe(
          () -> life.simulation().invariants().committed().checkSnapshot(life.node(), meta));
      boolean isReceived = meta.index() > life.node().appliedIndex();
      life.pass(isReceived ? CrashPoint.SNAPSHOT_ARRIVED : CrashPoint.SNAPSHOT_CAPTURED);
      writer.commit();
      life.node().setSnapshotIndex(meta.index());
      life.pass(
          isReceived
              ? CrashPoint.RECEIVED_STORED_NOT_REPORTED
              : CrashPoint.SNAPSHOT_STORED_NOT_REPORTED);
    }

    @Override
    public void close() {
      writer.close();
    }
  }
}
