package io.balsa.kv.server;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * A log that measures how long its writes take until they are durable. Has the threading rules of {@link LogStore}.
 *
 * @param writeNanos receives the durations on the log writer thread, and must not block
 */
record TimedLogStore(LogStore log, LongConsumer writeNanos) implements LogStore {

  @Override
  public void claim(NodeId node) {
    log.claim(node);
  }

  @Override
  public RestoredState open(GroupId group) {
    return log.open(group);
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    long start = System.nanoTime();
    log.persist(batches);
    writeNanos.accept(System.nanoTime() - start);
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    return log.read(group, fromIndex, toIndex, bytesMax);
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    log.compact(group, base);
  }

  @Override
  public void close() {
    log.close();
  }
}
