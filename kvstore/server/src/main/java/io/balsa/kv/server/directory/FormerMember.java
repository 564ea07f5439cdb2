package io.balsa.kv.server.directory;

import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;

/**
 * What a data directory tells about the member that a restore replaces, so that the operator needn't repeat it. Immutable.
 *
 * @param walDir empty if the log is in the data directory, or can't be found
 */
public record FormerMember(MemberIdentity identity, MemberList members, Optional<Path> walDir) {

  /** Reads a directory, even that of a running member. Empty if it has no readable identity. Writes nothing. */
  public static Optional<FormerMember> find(Disk disk, Path dataDir) throws IOException {
    Optional<MemberIdentity> identity;
    try {
      identity = DataDirectory.findOwner(disk, dataDir);
    } catch (StartupException damaged) {
      return Optional.empty();
    }
    if (identity.isEmpty()) {
      return Optional.empty();
    }
    try (MembersFile known =
        new MembersFile(disk, DataDirectory.filesIn(dataDir), identity.get())) {
      return Optional.of(new FormerMember(identity.get(), known.list(), findWalDir(disk, dataDir)));
    }
  }

  private static Optional<Path> findWalDir(Disk disk, Path dataDir) throws IOException {
    try {
      Path log = DataDirectory.requireLog(disk, dataDir, Optional.empty());
      return Optional.ofNullable(log.getParent())
          .filter(dir -> !dir.equals(DataDirectory.filesIn(dataDir)));
    } catch (StartupException lostOrOfTheOriginal) {
      return Optional.empty();
    }
  }

  /** Returns the name that the member has last published. */
  public String name() {
    return self().map(Member::getName).filter(name -> !name.isEmpty()).orElse(identity.name());
  }

  public List<String> peerUrls() {
    return self().<List<String>>map(Member::getPeerURLsList).orElse(List.of());
  }

  private Optional<Member> self() {
    return members.member(identity.member());
  }

  /**
   * Returns the voters as a value of {@code --initial-cluster}. Ids stand in for names that are unknown, repeated or unusual.
   *
   * @param namesByUrl for the members that have never started
   */
  public String voters(String ownName, Map<String, String> namesByUrl) {
    StringJoiner flag = new StringJoiner(",");
    Set<String> names = new HashSet<>(Set.of(ownName));
    for (Member member : members.members()) {
      MemberId id = new MemberId(member.getID());
      boolean isSelf = id.equals(identity.member());
      String known =
          MemberList.isStarted(member)
              ? member.getName()
              : member.getPeerURLsList().stream()
                  .filter(namesByUrl::containsKey)
                  .map(namesByUrl::get)
                  .findFirst()
                  .orElse("");
      boolean isUsable = known.matches("[\\w.-]+") && !isSelf && names.add(known);
      String name = isSelf ? ownName : isUsable ? known : id.toString();
      if (isSelf || !member.getIsLearner()) {
        member.getPeerURLsList().forEach(url -> flag.add(name + "=" + url));
      }
    }
    return flag.toString();
  }
}
