package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.storage.rocksdb.log.KeyLayout.Kind;
import java.util.List;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** Converts batches into one atomic RocksDB write batch, and updates the groups' indexes. Used by the writer thread. */
final class LogWriteBatch {
  /*
   * A single DeleteRange removes a replaced suffix or a compacted prefix, because either may be long. The batch stays
   * small, and RocksDB drops the entries during its own compaction. The range ends with the last existing entry,
   * because a longer range tombstone would slow down access to the entries that are appended after it. Only a reset
   * deletes a range over all indexes. A DeleteRange doesn't affect rows that are put after it in the same batch. When a
   * suffix is replaced, the range contains only the old entries that the new entries don't overwrite. A replacement of
   * the same length therefore needs no tombstone.
   *
   * Rows of other kinds are few, and are deleted one by one.
   */
  private static final long INDEX_MAX = Long.MAX_VALUE;

  private final WriteBatch target;

  LogWriteBatch(WriteBatch target) {
    this.target = target;
  }

  /** Returns whether the batch removes entries that readers may use. */
  static boolean shrinks(GroupIndex log, PersistBatch batch) {
    return batch.resetTo().isPresent()
        || !batch.entries().isEmpty() && batch.entries().get(0).index() < log.bounds().endIndex();
  }

  void persist(GroupIndex log, PersistBatch batch) throws RocksDBException {
    if (batch.hardState().isPresent()) {
      putHardState(log.group(), batch.hardState().get());
    }
    if (batch.resetTo().isPresent()) {
      reset(log, batch.resetTo().get());
    }
    if (!batch.entries().isEmpty()) {
      replaceSuffix(log, batch.entries());
    }
  }

  void compact(GroupIndex log, SnapshotMeta base) throws RocksDBException {
    GroupId group = log.group();
    long first = base.index() + 1;
    for (long index : log.termStartsThrough(base.index())) {
      target.delete(KeyLayout.key(group, Kind.TERM_START, index));
    }
    for (long index : log.membershipsThrough(base.index())) {
      target.delete(KeyLayout.key(group, Kind.MEMBERSHIP, index));
    }
    if (base.index() < log.lastIndex()) {
      putTerm(group, Kind.TERM_START, first, log.termAt(first));
    }
    deleteEntries(group, 0, first);
    putBase(group, base);
    log.compact(base);
  }

  private void reset(GroupIndex log, SnapshotMeta base) throws RocksDBException {
    deleteRowsFrom(log, 0);
    deleteEntries(log.group(), 0, INDEX_MAX);
    putBase(log.group(), base);
    log.reset(base);
  }

  private void replaceSuffix(GroupIndex log, List<Entry> entries) throws RocksDBException {
    long firstIndex = entries.get(0).index();
    long oldEnd = log.lastIndex() + 1;
    Invariant.check(
        firstIndex > log.base().index() && firstIndex <= oldEnd,
        "%s: the new entries start at %d, which doesn't follow the log (%d to %d)",
        log.group(),
        firstIndex,
        log.base().index() + 1,
        oldEnd - 1);
    if (firstIndex < oldEnd) {
      deleteRowsFrom(log, firstIndex);
      log.cutFrom(firstIndex);
    }
    for (Entry entry : entries) {
      append(log, entry);
    }
    if (log.lastIndex() + 1 < oldEnd) {
      deleteEntries(log.group(), log.lastIndex() + 1, oldEnd);
    }
  }

  private void append(GroupIndex log, Entry entry) throws RocksDBException {
    GroupId group = log.group();
    byte[] key = KeyLayout.key(group, Kind.ENTRY, entry.index());
    target.put(key, EntryCodec.encode(key, entry));
    if (log.startsTerm(entry.term())) {
      putTerm(group, Kind.TERM_START, entry.index(), entry.term());
    }
    if (entry.kind() == Entry.Kind.MEMBERSHIP) {
      putTerm(group, Kind.MEMBERSHIP, entry.index(), entry.term());
    }
    log.append(entry);
  }

  private void deleteRowsFrom(GroupIndex log, long fromIndex) throws RocksDBException {
    for (long index : log.termStartsFrom(fromIndex)) {
      target.delete(KeyLayout.key(log.group(), Kind.TERM_START, index));
    }
    for (long index : log.membershipsFrom(fromIndex)) {
      target.delete(KeyLayout.key(log.group(), Kind.MEMBERSHIP, index));
    }
  }

  private void deleteEntries(GroupId group, long fromIndex, long endIndex) throws RocksDBException {
    target.deleteRange(
        KeyLayout.key(group, Kind.ENTRY, fromIndex), KeyLayout.key(group, Kind.ENTRY, endIndex));
  }

  private void putHardState(GroupId group, HardState hardState) throws RocksDBException {
    byte[] key = KeyLayout.key(group, Kind.HARD_STATE);
    target.put(key, RowCodec.encodeHardState(key, hardState));
  }

  private void putBase(GroupId group, SnapshotMeta base) throws RocksDBException {
    byte[] key = KeyLayout.key(group, Kind.BASE);
    target.put(key, RowCodec.encodeBase(key, base));
  }

  private void putTerm(GroupId group, Kind kind, long index, long term) throws RocksDBException {
    byte[] key = KeyLayout.key(group, kind, index);
    target.put(key, RowCodec.encodeNumber(key, term));
  }
}
