package io.balsa.raft.model;

import io.balsa.raft.invariant.Invariant;

/**
 * The term and index of a log entry, printed as {@code 12@t3}. If two logs contain an entry with the same id, the logs
 * are identical up to that entry (Log Matching, paper §5.3). Ids are ordered by term, then by index, as the election
 * restriction requires (paper §5.4.1).
 */
public record EntryId(long term, long index) implements Comparable<EntryId> {
  /** The id that precedes the first entry of every log. */
  public static final EntryId ZERO = new EntryId(0, 0);

  /** The number of terms in an {@linkplain #epoch epoch}, the range of terms that a recovery or restore begins. */
  public static final long TERMS_PER_EPOCH = 1_000_000_000_000L;

  /**
   * The number of terms in a branch, which is a thousandth of an {@linkplain #epoch epoch}. Recoveries from a lost majority that
   * don't know of each other begin different branches, and so use different terms.
   */
  public static final long TERMS_PER_BRANCH = TERMS_PER_EPOCH / 1000;

  public EntryId {
    Invariant.check(term >= 0 && index >= 0, "entry id %d@t%d is negative", index, term);
  }

  /**
   * Returns the epoch of the term: 0 at first, and higher after each recovery of a lost majority and each restore. If an
   * entry has a higher epoch than its predecessor, committed entries may have been lost between them.
   */
  public long epoch() {
    return term / TERMS_PER_EPOCH;
  }

  // Written by hand, because ids are compared for every entry. The methods that a record generates
  // are slower, above all in a cold JVM.

  @Override
  public boolean equals(Object other) {
    return other instanceof EntryId that && term == that.term && index == that.index;
  }

  @Override
  public int hashCode() {
    return 31 * Long.hashCode(term) + Long.hashCode(index);
  }

  @Override
  public int compareTo(EntryId other) {
    int byTerm = Long.compare(term, other.term);
    return byTerm != 0 ? byTerm : Long.compare(index, other.index);
  }

  @Override
  public String toString() {
    return index + "@t" + term;
  }
}
