package io.balsa.kv.members;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.spi.NodeNames;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces the ids of members by their names. An id remains if no name is known, and follows a name that another member also has.
 * Ids are hashes of 64 bits, so no other word of a text equals one. Thread-safe.
 */
public final class MemberNames implements NodeNames {
  /**
   * Matches a member id, with or without leading zeros, and the group id that the library may append to it. The store has only
   * one group.
   */
  private static final Pattern ID =
      Pattern.compile("\\b([0-9a-f]{10,16})(/" + GroupId.DEFAULT + ")?\\b");

  private static final String GROUP_PREFIX = GroupId.DEFAULT + ": ";
  private static final int NAMES_MAX = 1024;

  /**
   * The names by member id, least recently learned first. Includes former members, because the log lines about their removal
   * mention them.
   */
  private final Map<Long, String> names = new LinkedHashMap<>();

  private List<Member> present = List.of();

  public synchronized void learn(MemberId member, String name) {
    if (!name.isEmpty()) {
      names.remove(member.value());
      names.put(member.value(), name);
    }
    if (names.size() > NAMES_MAX) {
      names.remove(names.keySet().iterator().next());
    }
  }

  /** Learns the present member list. */
  public synchronized void learn(List<Member> members) {
    present = members;
    members.forEach(member -> learn(new MemberId(member.getID()), member.getName()));
  }

  @Override
  public String inText(String text) {
    String line = text.startsWith(GROUP_PREFIX) ? text.substring(GROUP_PREFIX.length()) : text;
    return ID.matcher(line).replaceAll(id -> Matcher.quoteReplacement(nameOf(id.group(1))));
  }

  private synchronized String nameOf(String digits) {
    long id = Long.parseUnsignedLong(digits, 16);
    String name = names.get(id);
    if (name == null) {
      return digits;
    }
    boolean isAmbiguous =
        present.stream().anyMatch(other -> other.getID() != id && other.getName().equals(name));
    return isAmbiguous ? name + " (" + new MemberId(id) + ")" : name;
  }
}
