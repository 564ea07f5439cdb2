package io.balsa.raft.model;

import java.util.Collections;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The version of a group, and those of its members' state machines. Immutable.
 *
 * @param finalized the group's version. It admits the commands that require it, and stops members below it. In the committed
 *     membership, it never decreases
 * @param members the {@code StateMachine.version()} of each member, as the leader has recorded it. Empty while all have version 0
 * @param initialMax set in a new group until all members have reported their versions. The leader then finalizes the lowest one,
 *     but at most this one
 */
public record Versions(int finalized, SortedMap<NodeId, Integer> members, OptionalInt initialMax) {
  public static final Versions NONE = of(0);

  public Versions {
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
  }

  /** Returns the versions of a group that has finalized this version, such as a restored one. */
  public static Versions of(int finalized) {
    return new Versions(finalized, Collections.emptySortedMap(), OptionalInt.empty());
  }

  /** Returns the versions of a new group, which begins with the lowest version of its members, but at most with this one. */
  public static Versions ofNewGroup(int initialMax) {
    return new Versions(0, Collections.emptySortedMap(), OptionalInt.of(initialMax));
  }

  /** Returns whether a member supports more than the finalized version. */
  public boolean isUpgrading() {
    return initialMax.isEmpty() && members.values().stream().anyMatch(each -> each > finalized);
  }

  public Versions withMembers(Map<NodeId, Integer> newMembers) {
    return new Versions(finalized, new TreeMap<>(newMembers), initialMax);
  }

  public Versions withFinalized(int version) {
    return new Versions(version, members, OptionalInt.empty());
  }

  @Override
  public String toString() {
    return (initialMax.isPresent() ? "new" : Integer.toString(finalized)) + members;
  }
}
