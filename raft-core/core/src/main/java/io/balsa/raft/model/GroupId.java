package io.balsa.raft.model;

/** The id of a Raft group: any number ≥ 0, the same on all members. */
public record GroupId(long value) implements Comparable<GroupId> {
  /** The id of the group on a host that runs only one group. */
  public static final GroupId DEFAULT = new GroupId(0);

  /** The reserved id for messages that belong to no group, such as host heartbeats. */
  public static final GroupId HOST = new GroupId(Long.MAX_VALUE);

  public GroupId {
    if (value < 0) {
      throw new IllegalArgumentException("a group id must be 0 or greater, but was " + value);
    }
  }

  public static GroupId of(long value) {
    return new GroupId(value);
  }

  // Written by hand, because the group is looked up for each message. The methods that a record
  // generates are slower without the C2 compiler.
  @Override
  public boolean equals(Object other) {
    return other instanceof GroupId that && value == that.value;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(value);
  }

  @Override
  public int compareTo(GroupId other) {
    return Long.compare(value, other.value);
  }

  @Override
  public String toString() {
    return "g" + value;
  }
}
