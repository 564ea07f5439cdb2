package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Checks that each host of a ready cluster stores only the replicas that are assigned to it, and those of recently deleted groups. */
final class Leftovers {
  private Leftovers() {}

  /** Checks the stored replicas of each host against the status. Blocks. */
  static void check(Fleet fleet, Site site, ClusterStatus status) {
    for (ClusterStatus.Host listed : status.hosts()) {
      Host host = site.host(listed.name());
      if (host.directory.has("log.damaged-1") || host.directory.has("log.kept-1")) {
        fleet.world.reached("DIRECTORY_REPAIRED");
      } else if (host.directory.has("superseded") && site.damage.recoveries == 0) {
        fleet.world.reached("REPLICA_REPAIRED");
      }
      fleet.await(
          () -> problem(host, status).isEmpty(),
          15 * World.SECOND,
          "NoLeftovers",
          () -> host + " " + problem(host, status) + "\n" + status);
    }
  }

  private static String problem(Host host, ClusterStatus status) {
    Map<String, String> running = marks(host, "groups");
    Map<String, String> kept = marks(host, "deleted");
    List<String> placed =
        status.groups().stream()
            .filter(group ->
                !group.isDeleted()
                    && group.places().contains(host.name)
                    && !group.name().equals("balsa.metadata"))
            .map(ClusterStatus.Group::name)
            .toList();
    List<String> deleted =
        status.groups().stream()
            .filter(ClusterStatus.Group::isDeleted)
            .map(ClusterStatus.Group::name)
            .toList();
    if (!running.values().stream().sorted().toList().equals(placed)) {
      return "runs " + running + " instead of " + placed;
    } else if (!deleted.containsAll(kept.values())) {
      return "keeps " + kept + ", but only " + deleted + " are deleted";
    }
    return list(host, "state").stream()
        .filter(id -> !running.containsKey(id) && !kept.containsKey(id))
        .findAny()
        .map(id -> "keeps the state of g" + id)
        .orElse("");
  }

  /** Reads the host's marker files in this directory, one for each group. Returns the groups' names by their ids. */
  private static Map<String, String> marks(Host host, String directory) {
    Map<String, String> names = new TreeMap<>();
    try {
      for (String id : list(host, directory)) {
        names.put(
            id.replaceFirst("\\..*", ""), // without flags such as ".diverged"
            Bytes.wrap(
                    host.directory.disk.files().read(Directory.ROOT.resolve(directory).resolve(id)))
                .toUtf8());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return names;
  }

  private static List<String> list(Host host, String directory) {
    try {
      return host.directory.disk.files().list(Directory.ROOT.resolve(directory)).stream()
          .filter(name -> !name.endsWith(".tmp"))
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }
}
