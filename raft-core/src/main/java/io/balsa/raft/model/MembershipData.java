package io.balsa.raft.model;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Application data that is part of a {@link Membership}, such as the names and public addresses of the members. Raft
 * doesn't interpret it. It changes in the same log entry as the members, so an application needs no member list of its
 * own. Every membership entry and every snapshot repeats it, so keep it small. Immutable.
 *
 * @param members the data of each member, at most {@link #BYTES_MAX} bytes each. It is removed together with the member
 * @param group the data that belongs to no member, at most {@link #BYTES_MAX} bytes
 */
public record MembershipData(SortedMap<NodeId, Bytes> members, Bytes group) {
  public static final int BYTES_MAX = 16 << 10;

  public static final MembershipData NONE = new MembershipData(new TreeMap<>(), Bytes.EMPTY);

  /** @throws IllegalArgumentException if a value is too large */
  public MembershipData {
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    members.forEach(MembershipData::checkSize);
    checkSize("the group", group);
  }

  public static MembershipData ofMembers(Map<NodeId, Bytes> members) {
    return new MembershipData(new TreeMap<>(members), Bytes.EMPTY);
  }

  private static void checkSize(Object owner, Bytes data) {
    if (data.size() > BYTES_MAX) {
      throw new IllegalArgumentException(
          "the data of %s has %d bytes, but at most %d are allowed"
              .formatted(owner, data.size(), BYTES_MAX));
    }
  }
}
