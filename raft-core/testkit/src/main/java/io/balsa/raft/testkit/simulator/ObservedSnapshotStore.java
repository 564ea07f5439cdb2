package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.World;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/** Tells a node which snapshot of the default group is durable, and lets the node crash at the {@link CrashPoint}s of snapshots. */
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
    return observe(group, meta, store.create(group, meta));
  }

  @Override
  public Writer receive(GroupId group, SnapshotMeta meta) {
    return observe(group, meta, store.receive(group, meta));
  }

  @Override
  public Optional<InputStream> openPartial(GroupId group) {
    return store.openPartial(group).map(this::observeReuse);
  }

  private InputStream observeReuse(InputStream partial) {
    return new FilterInputStream(partial) {
      @Override
      public long skip(long count) throws IOException {
        life.simulation().reached(Coverage.SNAPSHOT_RESUMED);
        return super.skip(count);
      }
    };
  }

  @Override
  public void deletePartial(GroupId group) {
    store.deletePartial(group);
  }

  private Writer observe(GroupId group, SnapshotMeta meta, Writer writer) {
    return group.equals(GroupId.DEFAULT) ? new ObservedWriter(life, writer, meta) : writer;
  }

  @Override
  public InputStream open(GroupId group, SnapshotMeta meta) {
    return store.open(group, meta);
  }

  @Override
  public void delete(GroupId group) {
    if (group.equals(GroupId.DEFAULT) && life.node().isRunning()) {
      life.observe(this::checkRedundant);
    }
    store.delete(group);
  }

  private void checkRedundant() {
    SimNode<?> node = life.node();
    long durable = Math.min(node.durableLog().lastIndex(), node.states().flushedIndex());
    if (!node.isWitness() && node.storedSnapshotIndex() > durable) {
      throw new PropertyViolation(
          "SnapshotCoversBase",
          "%s deletes its snapshot of index %d, but its log or state is durable only through %d"
              .formatted(node.id(), node.storedSnapshotIndex(), durable));
    }
    node.setSnapshotIndex(0);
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
      if (isReceived && meta.index() % 4 == 0 && !life.simulation().network().isCalm()) {
        life.process().stall("balsa-log", 200 * World.MILLI); // The restore overtakes the reset.
      }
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
