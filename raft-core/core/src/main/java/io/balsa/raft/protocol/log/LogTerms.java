package io.balsa.raft.protocol.log;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;

/** The terms of all log entries. Only the first entry of each term is stored, regardless of the length of the log. */
public final class LogTerms {
  /** The result of {@link #termAt} for an entry that was compacted or hasn't been appended yet. */
  public static final long UNKNOWN_TERM = -1;

  /** The last entry before the start of the log. Compaction advances the base, and a snapshot replaces it. */
  private EntryId base;

  /** The first entry of each term after the base. Invariant: ascending, starting at {@code base.index + 1}. */
  private final List<EntryId> termStarts;

  /** The last entry, or the base if the log is empty. */
  private EntryId last;

  public LogTerms(EntryId base, List<EntryId> termStarts, long lastIndex) {
    this.base = base;
    this.termStarts = new ArrayList<>(termStarts);
    this.last =
        termStarts.isEmpty()
            ? base
            : new EntryId(termStarts.get(termStarts.size() - 1).term(), lastIndex);
    checkTermStarts();
  }

  private void checkTermStarts() {
    EntryId before = base;
    for (EntryId start : termStarts) {
      boolean isFirst = before.equals(base);
      Invariant.check(
          isFirst ? start.index() == base.index() + 1 : start.index() > before.index(),
          "term start %s doesn't follow %s",
          start,
          before);
      Invariant.check(
          isFirst ? start.term() >= base.term() : start.term() > before.term(),
          "the term decreases from %s to %s",
          before,
          start);
      before = start;
    }
  }

  public EntryId base() {
    return base;
  }

  public EntryId last() {
    return last;
  }

  public long lastIndex() {
    return last.index();
  }

  public long firstIndex() {
    return base.index() + 1;
  }

  /** Returns the term of the entry at {@code index}, or {@link #UNKNOWN_TERM}. The term of the log's base is known. */
  public long termAt(long index) {
    if (index == base.index()) {
      return base.term();
    }
    if (index < base.index() || index > last.index()) {
      return UNKNOWN_TERM;
    }
    return termStarts.get(runOf(index)).term();
  }

  public boolean hasTermAt(long index) {
    return base.index() <= index && index <= last.index();
  }

  /** Returns the id of the entry at {@code index}, whose term must be known. */
  public EntryId idAt(long index) {
    long term = termAt(index);
    Invariant.check(
        term != UNKNOWN_TERM,
        "the term at index %d is unknown: the log starts after %s and ends with %s",
        index,
        base,
        last);
    return new EntryId(term, index);
  }

  /** Returns whether the log contains the entry. If so, all earlier entries also match (Log Matching). */
  public boolean matches(EntryId id) {
    return termAt(id.index()) == id.term();
  }

  /**
   * Returns whether a log with the entry {@code other} must differ from this one at or before {@code index}, whose term must be
   * known. Terms never decrease within a log, so this can also be true for a compacted or a later entry.
   */
  public boolean contradicts(EntryId other, long index) {
    if (other.index() > index) {
      return other.term() < termAt(index);
    }
    return other.index() < base.index() ? other.term() > base.term() : !matches(other);
  }

  public void append(EntryId id) {
    Invariant.check(
        id.index() == last.index() + 1 && id.term() >= last.term(), "%s can't follow %s", id, last);
    if (termStarts.isEmpty() || id.term() != last.term()) {
      termStarts.add(id);
    }
    last = id;
  }

  public void truncateFrom(long fromIndex) {
    Invariant.check(
        fromIndex > base.index(), "can't truncate from %d: the log's base is %s", fromIndex, base);
    if (fromIndex > last.index()) {
      return;
    }
    last = idAt(fromIndex - 1);
    while (!termStarts.isEmpty() && termStarts.get(termStarts.size() - 1).index() >= fromIndex) {
      termStarts.remove(termStarts.size() - 1);
    }
  }

  public void compactThrough(long throughIndex) {
    EntryId newBase = idAt(throughIndex);
    if (newBase.equals(last)) {
      termStarts.clear();
    } else if (throughIndex > base.index()) {
      int run = runOf(throughIndex + 1);
      long term = termStarts.get(run).term();
      termStarts.subList(0, run + 1).clear();
      termStarts.add(0, new EntryId(term, throughIndex + 1));
    }
    base = newBase;
  }

  /** Removes all entries. The log then starts after {@code newBase}. */
  public void reset(EntryId newBase) {
    termStarts.clear();
    base = newBase;
    last = newBase;
  }

  /**
   * Returns the last entry whose index and term don't exceed those of {@code bound}, or the base if there is no such
   * entry.
   *
   * <p>Leader and follower use this method to find their last common entry, skipping a whole term in each step. The
   * skipped entries have a higher term than {@code bound}, but no higher index. The other log contains {@code bound},
   * and terms never decrease within a log, so the other log can't contain the skipped entries.
   *
   * <pre>
   *   index    1  2  3  4  5  6
   *   leader   1  3  3  5  5        sends an append with prev 5@t5
   *   follower 1  1  1  1  2  2     rejects it with the hint 5@t2: the last entry with index ≤ 5 and term ≤ 5
   *   leader                        continues with prev 1@t1: the last entry with index ≤ 5 and term ≤ 2
   * </pre>
   */
  public EntryId lastAtMost(EntryId bound) {
    long index = Math.min(bound.index(), last.index());
    while (index > base.index()) {
      EntryId runStart = termStarts.get(runOf(index));
      if (runStart.term() <= bound.term()) {
        return new EntryId(runStart.term(), index);
      }
      index = runStart.index() - 1;
    }
    return base;
  }

  /** Returns the position in {@code termStarts} of the term that contains {@code index}. */
  private int runOf(long index) {
    int low = 0;
    int high = termStarts.size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (termStarts.get(middle).index() <= index) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}
