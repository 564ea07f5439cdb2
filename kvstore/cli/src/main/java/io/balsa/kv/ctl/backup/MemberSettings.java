package io.balsa.kv.ctl.backup;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.members.JoinToken;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.directory.FormerMember;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** The member that {@code balsactl restore} replaces. A mixin; what the options omit comes from the member's settings or directory. */
final class MemberSettings {
  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "The member's data directory (default: ETCD_DATA_DIR).")
  private Optional<Path> dataDir = Optional.empty();

  @Option(
      names = "--wal-dir",
      paramLabel = "DIR",
      description = "The member's --wal-dir, if it has one.")
  private Optional<Path> walDir = Optional.empty();

  @Option(names = "--name", description = "Name of the member.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL,...",
      description = "URLs at which the other members reach this member.")
  private Optional<String> peerUrls = Optional.empty();

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL,...",
      description = "All members of the new cluster (default: those of the old one).")
  private Optional<String> members = Optional.empty();

  /**
   * @param members a value of {@code --initial-cluster}; empty for only this member
   * @param isNamed whether the command line has the name
   */
  record Resolved(
      Path dataDir,
      Optional<Path> walDir,
      Optional<String> name,
      Optional<String> peerUrls,
      String members,
      boolean isNamed) {

    /** Finds this member in a token: by its URLs, or else by its name. Names recur in other clusters, so one at other URLs needs --name. */
    String nameIn(JoinToken token) {
      Set<String> own = peerUrls.map(MemberSettings::parse).orElse(Set.of());
      return token.peerUrls().keySet().stream()
          .filter(listed ->
              own.equals(
                  Set.copyOf(MemberUrls.texts(token.peerUrls().getOrDefault(listed, List.of())))))
          .findFirst()
          .or(() ->
              name.filter(token.peerUrls()::containsKey).filter(_ -> isNamed || own.isEmpty()))
          .orElseThrow(() ->
              new CtlException(
                  "the token is for the members %s, %s. Nothing was changed"
                      .formatted(token.initialCluster(), mismatch())));
    }

    private String mismatch() {
      if (isNamed) {
        return "and none is named %s. Set --name to the name that this machine has in the token"
            .formatted(name.orElseThrow());
      }
      return peerUrls
          .map(urls ->
              "but this member is at %s, so the token may belong to another cluster. If this machine takes the place of a member, set --name to that member's name"
                  .formatted(urls))
          .orElse(
              "and neither the settings nor %s tell which one this is: set --name"
                  .formatted(dataDir));
    }
  }

  boolean listsMembers() {
    return members.isPresent();
  }

  Path dataDir(Flags settings) {
    return dataDir
        .or(() -> settings.given("data-dir").map(Path::of))
        .orElseThrow(() ->
            new CtlException(
                CtlException.INVALID_ARGUMENTS,
                "--data-dir is required, or the variable ETCD_DATA_DIR"));
  }

  Resolved resolve(Flags settings) throws IOException {
    Path dir = dataDir(settings);
    // With another directory, as in a rehearsal, the settings describe another member.
    boolean isOther =
        settings.given("data-dir").map(Path::of).filter(it -> !isSame(it, dir)).isPresent();
    Function<String, Optional<String>> own = flag -> settings.given(flag).filter(_ -> !isOther);
    Optional<FormerMember> former = FormerMember.find(Disk.ofSystem(), dir);
    Optional<String> ownName =
        name.or(() -> own.apply("name")).or(() -> former.map(FormerMember::name));
    Optional<String> formerUrls =
        former.map(old -> String.join(",", old.peerUrls())).filter(urls -> !urls.isEmpty());
    Optional<String> urls =
        peerUrls.or(() -> own.apply("initial-advertise-peer-urls")).or(() -> formerUrls);
    // The directory's list is more recent than the setting, unless the directory has moved.
    boolean hasStayed =
        formerUrls.isPresent()
            && formerUrls.map(MemberSettings::parse).equals(urls.map(MemberSettings::parse));
    Map<String, String> names =
        hasStayed ? namesByUrl(dir, own.apply("initial-cluster")) : Map.of();
    return new Resolved(
        dir,
        walDir
            .or(() -> own.apply("wal-dir").map(Path::of))
            .or(() -> former.flatMap(FormerMember::walDir)),
        ownName,
        urls,
        members
            .or(() ->
                former.filter(_ -> hasStayed).map(old -> old.voters(ownName.orElseThrow(), names)))
            .or(() -> own.apply("initial-cluster"))
            .orElse(""),
        name.isPresent());
  }

  /** Names the members that haven't started since the last restore, and that the directory therefore lists without a name. */
  private static Map<String, String> namesByUrl(Path dir, Optional<String> initialCluster)
      throws IOException {
    Map<String, String> names = new HashMap<>();
    for (String entry : initialCluster.orElse("").split(",", -1)) {
      String[] nameAndUrl = entry.strip().split("=", 2);
      if (nameAndUrl.length == 2) {
        names.put(nameAndUrl[1], nameAndUrl[0]);
      }
    }
    for (Path earlier : Replacement.listFormer(Disk.ofSystem(), dir)) {
      FormerMember.find(Disk.ofSystem(), earlier).stream()
          .flatMap(old -> old.members().members().stream())
          .filter(MemberList::isStarted)
          .forEach(
              member -> member.getPeerURLsList().forEach(url -> names.put(url, member.getName())));
    }
    return names;
  }

  static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException missing) {
      return one.toAbsolutePath().normalize().equals(other.toAbsolutePath().normalize());
    }
  }

  private static Set<String> parse(String urls) {
    return Set.copyOf(MemberUrls.texts(MemberUrls.parse("initial-advertise-peer-urls", urls)));
  }
}
