package io.balsa.raft.model;

import io.balsa.raft.invariant.Invariant;
import java.util.List;
import java.util.Objects;

/**
 * The state of one group, as restored from the log store at start.
 *
 * @param incarnation the number of times that this store has opened the group, including the current start. The number
 *     is already durable, so ids that are derived from it are never reused
 * @param termStarts the first entry of each term after the base, in ascending order
 * @param lastIndex the index of the last entry, or of the base if the log is empty
 * @param memberships the membership entries after the base, in ascending order
 */
public record RestoredState(
    long incarnation,
    HardState hardState,
    SnapshotMeta base,
    List<EntryId> termStarts,
    long lastIndex,
    List<MembershipEntry> memberships) {
  public RestoredState {
    Objects.requireNonNull(hardState, "hardState");
    Objects.requireNonNull(base, "base");
    termStarts = List.copyOf(termStarts);
    memberships = List.copyOf(memberships);
    Invariant.check(
        lastIndex >= base.index(),
        "the last index %d precedes the base %s",
        lastIndex,
        base.last());
    Invariant.check(
        termStarts.isEmpty() == (lastIndex == base.index()),
        "the log contains entries %d to %d but has %d term starts",
        base.index() + 1,
        lastIndex,
        termStarts.size());
  }

  /** Returns the state of a group that has never run on this store. */
  public static RestoredState empty(long incarnation) {
    return new RestoredState(
        incarnation, HardState.INITIAL, SnapshotMeta.NONE, List.of(), 0, List.of());
  }

  /** Returns the membership in force at {@code index}, which must not precede the base. */
  public MembershipEntry membershipAt(long index) {
    MembershipEntry newest = base.membership();
    for (MembershipEntry later : memberships) {
      if (later.id().index() <= index) {
        newest = later;
      }
    }
    return newest;
  }

  /** Returns whether the group has never run on this store. */
  public boolean isEmpty() {
    return hardState.equals(HardState.INITIAL) && base.equals(SnapshotMeta.NONE) && lastIndex == 0;
  }
}
