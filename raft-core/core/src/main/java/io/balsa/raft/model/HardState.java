package io.balsa.raft.model;

import io.balsa.raft.invariant.Invariant;
import java.util.Objects;
import java.util.Optional;

/**
 * The term and vote, which must be durable before a node responds (Figure 2). They are written atomically, so that a
 * crash can't leave a vote with the wrong term on disk.
 *
 * @param lostThrough the last entry that the node may have acknowledged before it lost its disk. Until the node's log
 *     reaches this entry again, the node votes only for candidates whose logs are at least as up to date as this entry.
 *     {@link EntryId#ZERO} unless a leader admitted the node with a blank disk, a quorum of unknown voters has outvoted it,
 *     or this is a {@link #tombstone}
 * @param commitHint an entry that is known to be committed, or {@link EntryId#ZERO}. It is written lazily, so it can be
 *     older than the commit index. A restarted node applies its log through this entry without waiting for a leader. The
 *     node ignores the hint if its log doesn't contain this entry
 */
public record HardState(
    long term, Optional<NodeId> votedFor, EntryId lostThrough, EntryId commitHint) {
  public static final HardState INITIAL = new HardState(0, Optional.empty());

  private static final EntryId ALL_ENTRIES = new EntryId(Long.MAX_VALUE, Long.MAX_VALUE);

  public HardState(long term, Optional<NodeId> votedFor) {
    this(term, votedFor, EntryId.ZERO);
  }

  public HardState(long term, Optional<NodeId> votedFor, EntryId lostThrough) {
    this(term, votedFor, lostThrough, EntryId.ZERO);
  }

  public HardState {
    Objects.requireNonNull(votedFor, "votedFor");
    Objects.requireNonNull(lostThrough, "lostThrough");
    Objects.requireNonNull(commitHint, "commitHint");
    Invariant.check(term >= 0, "term %d is negative", term);
  }

  /**
   * Returns the state that remains of a deleted replica: the term and the vote, with all entries lost. The term is at
   * least 1, so that the group never looks new again.
   */
  public HardState tombstone() {
    return new HardState(Math.max(1, term), votedFor, ALL_ENTRIES);
  }

  /** Returns whether the replica was deleted, and hasn't been opened since. */
  public boolean isTombstone() {
    return lostThrough.equals(ALL_ENTRIES);
  }

  /** Returns {@code t2 vote=n1 lost=7@t1 commit=9@t2}, without the ids that are zero. */
  @Override
  public String toString() {
    return "t"
        + term
        + " vote="
        + votedFor.map(NodeId::value).orElse("-")
        + (lostThrough.equals(EntryId.ZERO) ? "" : " lost=" + lostThrough)
        + (commitHint.equals(EntryId.ZERO) ? "" : " commit=" + commitHint);
  }
}
