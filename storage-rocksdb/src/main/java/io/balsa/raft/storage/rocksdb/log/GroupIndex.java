package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.SnapshotMeta;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * The in-memory index of one group's log: its bounds, term starts and membership entries.
 *
 * <p>The writer thread updates the index while it fills a write batch. Readers use only {@link #bounds}, which are
 * published once the batch is in the database.
 */
final class GroupIndex {
  /*
   * A reader reports damage if an entry within the bounds is missing. The bounds must therefore never include an entry
   * that isn't in the database. New entries enter the bounds only after they have been written. A write that removes
   * entries (a replaced suffix, a reset, a compaction) holds the write lock until the new bounds are published, and
   * each read holds the read lock. Appends need no lock, so replication never waits for readers.
   */

  /** The existing entries, from {@code firstIndex} (inclusive) to {@code endIndex} (exclusive). */
  record Bounds(long firstIndex, long endIndex) {}

  private final GroupId group;
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
  private volatile Bounds bounds;

  private SnapshotMeta base;
  private long lastIndex;

  /** The terms after the base, by the index of each term's first entry. Empty if and only if the log is empty. */
  private final NavigableMap<Long, Long> termStarts = new TreeMap<>();

  /** The membership entries after the base. */
  private final NavigableSet<Long> memberships = new TreeSet<>();

  GroupIndex(GroupId group, SnapshotMeta base, long lastIndex) {
    this.group = group;
    this.base = base;
    this.lastIndex = lastIndex;
    this.bounds = new Bounds(base.index() + 1, lastIndex + 1);
  }

  GroupId group() {
    return group;
  }

  ReentrantReadWriteLock lock() {
    return lock;
  }

  Bounds bounds() {
    return bounds;
  }

  void publish() {
    bounds = new Bounds(base.index() + 1, lastIndex + 1);
  }

  SnapshotMeta base() {
    return base;
  }

  long lastIndex() {
    return lastIndex;
  }

  /** Returns the indexes at or after {@code fromIndex} at which a term starts. */
  List<Long> termStartsFrom(long fromIndex) {
    return List.copyOf(termStarts.tailMap(fromIndex, true).keySet());
  }

  List<Long> termStartsThrough(long throughIndex) {
    return List.copyOf(termStarts.headMap(throughIndex, true).keySet());
  }

  List<Long> membershipsFrom(long fromIndex) {
    return List.copyOf(memberships.tailSet(fromIndex, true));
  }

  List<Long> membershipsThrough(long throughIndex) {
    return List.copyOf(memberships.headSet(throughIndex, true));
  }

  /** Returns the term at an index between the base and the last entry, both inclusive. */
  long termAt(long index) {
    Map.Entry<Long, Long> start = termStarts.floorEntry(index);
    return start == null ? base.last().term() : start.getValue();
  }

  /** Returns whether an entry with this term, if appended now, would be the term's first entry after the base. */
  boolean startsTerm(long term) {
    return termStarts.isEmpty() || termStarts.lastEntry().getValue() != term;
  }

  void append(Entry entry) {
    long lastTerm = termAt(lastIndex);
    Invariant.check(
        entry.index() == lastIndex + 1 && entry.term() >= lastTerm,
        "%s: %s can't follow %d@t%d",
        group,
        entry.id(),
        lastIndex,
        lastTerm);
    if (startsTerm(entry.term())) {
      termStarts.put(entry.index(), entry.term());
    }
    if (entry.kind() == Entry.Kind.MEMBERSHIP) {
      memberships.add(entry.index());
    }
    lastIndex = entry.index();
  }

  void restoreTermStart(long index, long term) {
    termStarts.put(index, term);
  }

  void restoreMembership(long index) {
    memberships.add(index);
  }

  /** Removes the entries at and after {@code fromIndex}. */
  void cutFrom(long fromIndex) {
    termStarts.tailMap(fromIndex, true).clear();
    memberships.tailSet(fromIndex, true).clear();
    lastIndex = fromIndex - 1;
  }

  void reset(SnapshotMeta newBase) {
    termStarts.clear();
    memberships.clear();
    base = newBase;
    lastIndex = newBase.index();
  }

  /** Removes the entries up to the new base, which must be within the log. */
  void compact(SnapshotMeta newBase) {
    long firstIndex = newBase.index() + 1;
    if (newBase.index() < lastIndex) {
      termStarts.put(firstIndex, termAt(firstIndex));
    }
    termStarts.headMap(firstIndex, false).clear();
    memberships.headSet(firstIndex, false).clear();
    base = newBase;
  }
}
