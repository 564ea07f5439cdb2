package io.balsa.kv.server;

import io.balsa.kv.model.StartupException;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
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

/**
 * Wraps a Raft log that was converted from etcd's and hasn't changed since. Marks etcd's files as outdated before the first write
 * that a new conversion couldn't reproduce. Thread-safe.
 */
final class ConvertedLog implements LogStore {
  /*
   * A node stores each term, vote, entry and promise of the bootstrap before it relies on it or tells a peer. It accepts no
   * message of its group, and so no snapshot, before it has stored the result of the bootstrap.
   *
   * A member that meets no other Balsa writes only what a new conversion can replace: its first identity, commit hints, and
   * compactions of committed entries.
   */
  private final LogStore log;
  private final Runnable markOutdated;
  private volatile HardState converted = HardState.INITIAL;
  private volatile boolean hasIdentity;
  private volatile boolean isMarked;

  /** @param markOutdated is durable on return, or throws a {@link StartupException} */
  ConvertedLog(LogStore log, Runnable markOutdated) {
    this.log = log;
    this.markOutdated = markOutdated;
  }

  @Override
  public Optional<Bytes> readIdentity() {
    Optional<Bytes> identity = log.readIdentity();
    hasIdentity = identity.isPresent();
    return identity;
  }

  @Override
  public void writeIdentity(Bytes identity) {
    if (hasIdentity) {
      mark();
    }
    log.writeIdentity(identity);
    hasIdentity = true;
  }

  @Override
  public RestoredState open(GroupId group) {
    RestoredState restored = log.open(group);
    converted = restored.hardState();
    return restored;
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    if (!isMarked && !batches.stream().allMatch(this::isOnlyCommitHint)) {
      mark();
    }
    log.persist(batches);
  }

  private boolean isOnlyCommitHint(PersistBatch batch) {
    HardState next = batch.hardState().orElse(converted);
    return batch.entries().isEmpty()
        && batch.resetTo().isEmpty()
        && next.term() == converted.term()
        && next.votedFor().equals(converted.votedFor())
        && next.lostThrough().equals(converted.lostThrough());
  }

  private synchronized void mark() {
    try {
      if (!isMarked) {
        markOutdated.run();
        isMarked = true;
      }
    } catch (StartupException e) {
      throw StorageException.ofRepeatable(String.valueOf(e.getMessage()), e);
    }
  }

  @Override
  public SortedMap<GroupId, HardState> groups() {
    return log.groups();
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    return log.read(group, fromIndex, toIndex, bytesMax);
  }

  @Override
  public long sizeBytes(GroupId group, long fromIndex, long toIndex) {
    return log.sizeBytes(group, fromIndex, toIndex);
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    log.compact(group, base);
  }

  @Override
  public void checkFiles() {
    log.checkFiles();
  }

  @Override
  public void close() {
    log.close();
  }
}
