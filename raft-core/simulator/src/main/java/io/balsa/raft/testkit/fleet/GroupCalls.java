package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.Restore;
import io.balsa.raft.server.problem.AdminException;
import io.balsa.raft.server.problem.Cause;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Creates and deletes the groups of one cluster, and checks that exactly the expected groups exist. */
final class GroupCalls {
  /**
   * The names of two groups: the configuration declares the first, and administrators create the second. They sort after the
   * built-in group of locks, which gives them other leaders than the metadata group.
   */
  static final List<String> NAMES = List.of("x", "y");

  private final Fleet fleet;
  private final Site site;
  private final Set<String> live = new TreeSet<>(List.of("x"));
  private final Set<String> busy = new HashSet<>();
  private final Set<String> uncertain = new HashSet<>();

  GroupCalls(Fleet fleet, Site site) {
    this.fleet = fleet;
    this.site = site;
  }

  void create(Client client, String name) {
    var _ = call(client, "create", name, true, admin -> admin.createGroup(name));
  }

  void delete(Client client, String name) {
    var _ = call(client, "delete", name, false, admin -> admin.deleteGroup(name));
  }

  /**
   * Undeletes a group. It may have lost its majority meanwhile, because the replicas of a deleted group are neither moved nor
   * refilled.
   */
  void undelete(Client client, String name) {
    site.damage.risk(
        () -> call(client, "undelete", name, true, admin -> admin.undeleteGroup(name)));
    site.damage.mayHaveLostMajority |=
        site.damage.hasRemovedHosts || !site.damage.replaced.isEmpty();
  }

  void restore(Client client, String name, Restore restore) {
    site.damage.risk(
        () -> call(client, "restore", name, true, admin -> admin.restoreGroup(name, restore)));
  }

  /** Restores a group, also if it exists. */
  void replace(Client client, String name, Restore restore) {
    site.damage.risk(() ->
        call(
            client,
            "overwrite",
            name,
            true,
            admin -> admin.restoreGroup(name, restore.replacing())));
  }

  boolean wasRestored(String name) {
    return site.requests.has("restore " + name) || site.requests.has("overwrite " + name);
  }

  /** Makes a call that creates or deletes a group, and records its expected effect. Returns its failure. */
  private Optional<AdminException> call(
      Client client, String verb, String name, boolean makesLive, Consumer<RaftAdmin> call) {
    boolean isAlone = busy.add(name);
    var failure = client.attempt(verb + " " + name, call);
    busy.remove(name);
    if (!isAlone || Client.isUnknown(failure)) {
      uncertain.add(name);
    } else if (failure.isEmpty() && makesLive) {
      live.add(name);
    } else if (failure.isEmpty()) {
      live.remove(name);
    }
    if (failure.stream()
        .flatMap(e -> e.problems().stream())
        .anyMatch(problem -> problem.cause() == Cause.NAME_NOT_RELEASED)) {
      client.attempt("release " + name, admin -> admin.releaseName(name));
    }
    return failure;
  }

  void onImport(String name) {
    uncertain.add(name);
  }

  boolean mayExist(String name) {
    return live.contains(name) || uncertain.contains(name);
  }

  /**
   * Returns whether a former group with this name may legitimately still run, because the operator has released the name or
   * declared hosts as lost.
   */
  boolean mayHaveRival(String name) {
    return site.requests.has("release " + name) || !site.damage.named.isEmpty();
  }

  /** Returns the times of the calls that may have deleted a group of this name. */
  Stream<Long> deletionTimes(String name) {
    return Stream.concat(
        site.requests.times("delete " + name), site.requests.times("overwrite " + name));
  }

  long deletions(String name) {
    return deletionTimes(name).count();
  }

  /**
   * Checks that each group exists exactly if the last call has created it. After an unknown outcome, or a recovery that may have
   * undone any call, checks only that no name has two groups.
   */
  void checkExistence(ClusterStatus status) {
    for (String name : NAMES) {
      long count =
          status.groups().stream()
              .filter(group -> group.name().equals(name) && !group.isDeleted())
              .count();
      boolean isOpen = uncertain.contains(name) || !site.damage.named.isEmpty();
      fleet.check(
          isOpen ? count <= 1 : count == (live.contains(name) ? 1 : 0),
          "LastCallCounts",
          () -> site + " has " + count + " groups " + name + ":\n" + status);
    }
  }
}
