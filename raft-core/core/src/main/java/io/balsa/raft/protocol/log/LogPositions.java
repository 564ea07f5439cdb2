package io.balsa.raft.protocol.log;

import io.balsa.raft.invariant.Invariant;

/** The commit, hand-off and apply positions of a log. They never decrease, and {@code applied ≤ applying ≤ commit}. */
public final class LogPositions {
  /** The last entry that is known to be committed (Figure 2, {@code commitIndex}). */
  private long commitIndex;

  /** The last entry that was handed over to the state machine. */
  private long applyingIndex;

  /** The last entry that the state machine has applied (Figure 2, {@code lastApplied}). */
  private long appliedIndex;

  public LogPositions(long appliedIndex) {
    this.commitIndex = appliedIndex;
    this.applyingIndex = appliedIndex;
    this.appliedIndex = appliedIndex;
  }

  public long commitIndex() {
    return commitIndex;
  }

  public long applyingIndex() {
    return applyingIndex;
  }

  public long appliedIndex() {
    return appliedIndex;
  }

  /** Advances the commit index, but never moves it back. */
  public void commitThrough(long index) {
    commitIndex = Math.max(commitIndex, index);
  }

  public void handOffThrough(long index) {
    Invariant.check(
        applyingIndex <= index && index <= commitIndex,
        "can't hand off entries through %d: handed off through %d, committed through %d",
        index,
        applyingIndex,
        commitIndex);
    applyingIndex = index;
  }

  public void appliedThrough(long index) {
    Invariant.check(
        appliedIndex <= index && index <= applyingIndex,
        "can't record entry %d as applied: applied through %d, handed off through %d",
        index,
        appliedIndex,
        applyingIndex);
    appliedIndex = index;
  }

  /** Records that a snapshot has replaced all entries through {@code index}. */
  public void installThrough(long index) {
    commitThrough(index);
    handOffThrough(index);
  }
}
