package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/** The log store of a running host, as {@link io.balsa.raft.OfflineLog} may use it for a closed group. */
record ClosedGroupLog(LogStore store, Consumer<PersistBatch> writer) implements LogStore {
  @Override
  public RestoredState open(GroupId group) {
    return store.open(group);
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    batches.forEach(writer);
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    return store.read(group, fromIndex, toIndex, bytesMax);
  }

  @Override
  public Optional<Bytes> readIdentity() {
    return Optional.empty(); // Hidden, because only the running host may change it.
  }

  @Override
  public void writeIdentity(Bytes identity) {
    throw ownedByHost();
  }

  @Override
  public SortedMap<GroupId, HardState> groups() {
    throw ownedByHost();
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    throw ownedByHost();
  }

  @Override
  public void close() {
    throw ownedByHost();
  }

  private static UnsupportedOperationException ownedByHost() {
    return new UnsupportedOperationException("only the running host may call this method");
  }
}
