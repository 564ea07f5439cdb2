package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.stored.ReplicaRecords;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;

/** Checks that each host of a ready cluster stores only the replicas that are assigned to it, and those of recently deleted groups. */
final class Leftovers {
  private Leftovers() {}

  /** Checks the stored replicas of each host against the status. Blocks. */
  static void check(Fleet fleet, Site site, ClusterStatus status) {
    for (ClusterStatus.Host listed : status.hosts()) {
      Host host = site.host(listed.name());
      if (host.directory.hasFormerLog()) {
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
    ReplicaRecords records = records(host.directory);
    Map<Long, String> running = records.running();
    Map<Long, String> kept = records.deleted();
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
        .filter(id -> records.stored().keySet().stream().map(String::valueOf).noneMatch(id::equals))
        .findAny()
        .map(id -> "keeps the state of g" + id)
        .orElse("");
  }

  static ReplicaRecords records(Directory directory) {
    try {
      return ReplicaRecords.read(directory.disk.files(), Directory.ROOT);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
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
