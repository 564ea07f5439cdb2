package io.balsa.kv.ctl.client;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Parses hexadecimal ids, and the names that stand for members' ids. Stateless. */
public final class Ids {
  private static final int HEX = 16;

  private Ids() {}

  public static long lease(String text) {
    try {
      return Long.parseLong(text, HEX);
    } catch (NumberFormatException e) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "'%s' isn't the id of a lease, which is a hexadecimal number".formatted(text));
    }
  }

  /** Like {@link #findMember}, but also returns an unknown id, so that the cluster rejects it with etcd's error. */
  public static long member(String text, List<Member> members) {
    return findMember(text, members)
        .or(() -> parseMember(text))
        .orElseThrow(() ->
            new CtlException(
                CtlException.INVALID_ARGUMENTS,
                "the cluster has no member '%s': choose one of %s"
                    .formatted(text, describe(members))));
  }

  /**
   * Returns the id of the member with this name or id.
   *
   * @throws CtlException if the text fits several members
   */
  public static Optional<Long> findMember(String text, List<Member> members) {
    Optional<Long> id = parseMember(text);
    List<Member> found =
        members.stream()
            .filter(member ->
                MemberId.nameOf(member).equals(text) || id.equals(Optional.of(member.getID())))
            .toList();
    if (found.size() > 1) {
      throw new CtlException(
          "'%s' fits several members: use a name or an id that only one of %s has"
              .formatted(text, describe(found)));
    }
    return found.stream().map(Member::getID).findFirst();
  }

  private static Optional<Long> parseMember(String text) {
    try {
      return Optional.of(Long.parseUnsignedLong(text, HEX));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static String describe(List<Member> members) {
    return members.stream()
        .map(member -> "%s (%x)".formatted(MemberId.nameOf(member), member.getID()))
        .collect(Collectors.joining(", "));
  }
}
