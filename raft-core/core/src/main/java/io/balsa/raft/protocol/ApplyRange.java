package io.balsa.raft.protocol;

import io.balsa.raft.invariant.Invariant;

/** A range of committed, durable entries (both ends inclusive). Directly follows the previous range or a snapshot. */
public record ApplyRange(long fromIndex, long throughIndex) {
  public ApplyRange {
    Invariant.check(
        0 < fromIndex && fromIndex <= throughIndex, "apply %d..%d", fromIndex, throughIndex);
  }

  @Override
  public String toString() {
    return fromIndex + ".." + throughIndex;
  }
}
