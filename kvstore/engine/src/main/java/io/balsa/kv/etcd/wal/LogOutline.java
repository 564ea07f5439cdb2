package io.balsa.kv.etcd.wal;

import io.balsa.raft.model.EntryId;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ids of the entries that remain in a log, and the records that hold them. etcd only appends records: an entry
 * replaces all earlier ones with the same or a higher index. The memory grows with the number of terms. Not thread-safe.
 */
final class LogOutline {
  /** Consecutive entries of one term. An entry's ordinal is the number of entry records before its own. */
  private record Run(long term, long firstOrdinal) {}

  /** The runs by their first index. */
  private final NavigableMap<Long, Run> runs = new TreeMap<>();

  private long records;
  private long lastIndex;
  private EntryId snapshot = EntryId.ZERO;

  /**
   * A snapshot that is recorded, but not accepted yet. It counts only once a later record builds on it, because etcd may have
   * crashed before installing it.
   */
  private @Nullable EntryId pendingSnapshot;

  void addEntry(EntryId id) {
    if (pendingSnapshot != null
        && id.index() == pendingSnapshot.index() + 1
        && id.term() >= pendingSnapshot.term()) {
      commit(pendingSnapshot.index());
    }
    if (id.index() > lastIndex + 1) {
      runs.clear();
    }
    if (runs.isEmpty()
        || id.index() <= lastIndex
        || runs.lastEntry().getValue().term() != id.term()) {
      runs.tailMap(id.index(), true).clear();
      runs.put(id.index(), new Run(id.term(), records));
    }
    lastIndex = id.index();
    records++;
  }

  void addSnapshot(EntryId id) {
    // Ignore an outdated snapshot: the record of a local snapshot can follow the record of a newer
    // one from the leader.
    if (id.index() > snapshot.index() && (pendingSnapshot == null || id.index() > lastIndex)) {
      pendingSnapshot = id;
    }
  }

  /** Accepts the pending snapshot if it is committed. Unless it matches the log, it replaces the log (paper §7). */
  void commit(long index) {
    EntryId pending = pendingSnapshot;
    if (pending == null || pending.index() > index) {
      return;
    }
    if (pending.index() > lastIndex || !idAt(pending.index()).orElse(pending).equals(pending)) {
      runs.clear();
      lastIndex = pending.index();
    }
    snapshot = pending;
    pendingSnapshot = null;
  }

  long snapshotIndex() {
    return snapshot.index();
  }

  long firstIndex() {
    return runs.isEmpty() ? lastIndex + 1 : runs.firstKey();
  }

  long lastIndex() {
    return lastIndex;
  }

  Optional<EntryId> idAt(long index) {
    Map.Entry<Long, Run> run = runAt(index);
    return run != null
        ? Optional.of(new EntryId(run.getValue().term(), index))
        : Stream.of(snapshot, EntryId.ZERO).filter(id -> id.index() == index).findFirst();
  }

  /** Returns whether the entry with this index and ordinal wasn't replaced. */
  boolean contains(long index, long ordinal) {
    Map.Entry<Long, Run> run = runAt(index);
    return run != null && ordinal == run.getValue().firstOrdinal() + index - run.getKey();
  }

  private Map.@Nullable Entry<Long, Run> runAt(long index) {
    return index > lastIndex ? null : runs.floorEntry(index);
  }
}
