package io.balsa.raft.testkit.cluster;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.testkit.world.World;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The operator after the faults, who does only what the status and the errors advise. The cluster may need a recovery only if the
 * recorded {@link Damage} explains it.
 */
final class Repair {
  private static final int ROUNDS_MAX = 12;
  private static final int POLLS_PER_ROUND = 8;
  private static final Pattern FOREIGN =
      Pattern.compile("belongs to cluster .* stop all of \\[([^]]*)]");
  private static final Pattern TO_EMPTY =
      Pattern.compile(
          " and \\[([^]]*)] follow different recoveries|(n\\d) (?:has followed another recovery|is no host of the cluster. Stop it)");
  private static final Pattern FENCED = Pattern.compile("(n\\d) was fenced");
  private static final Pattern ROLLED_BACK = Pattern.compile("(n\\d) was rolled back.*restart it");
  private static final Pattern LACKS_SEEDS = Pattern.compile("(?m)^(n\\d) .*seeds must name");
  private static final Pattern LACKS_SEEDS_AT =
      Pattern.compile("(n\\d) at (\\S+) doesn't know where");
  private static final Pattern EMPTY_DUPLICATE =
      Pattern.compile("the one at (\\S+) has no data. Stop it");
  private static final Pattern UNRECORDED = Pattern.compile("(n\\d) runs at .* call addHost");
  private static final Pattern UNMOUNTED =
      Pattern.compile("(n\\d) has voted with another directory");
  private static final Pattern WORN_OUT =
      Pattern.compile("on (n\\d) has stopped: .*Replace the disk");
  private static final Pattern STOPPED = Pattern.compile("on (n\\d) has stopped");
  private static final Pattern REVERTED =
      Pattern.compile("the move of (\\S+) to (n\\d) was reverted");
  private static final Pattern UNRESTORABLE =
      Pattern.compile("replica of (\\S+) on n\\d has stopped: can't restore");
  private static final Pattern UNIMPORTED = Pattern.compile("waits for its import on (n\\d)");
  private static final Pattern MISSING = Pattern.compile("the group (\\S+) doesn't exist yet");
  private static final Pattern STRANGER = Pattern.compile("(n\\d) leads \\S+, but isn't a host");
  private static final Pattern MISPLACED =
      Pattern.compile("The directory of (n\\d) leads it at another address");
  private static final Pattern NEEDS_RECOVERY =
      Pattern.compile("has no leader|call recover|is starting|no host of a cluster answers");
  private static final Pattern WITHOUT_DATA =
      Pattern.compile("\\[([^]]*)] show no data|(n\\d) doesn't answer");
  private static final Pattern GONE =
      Pattern.compile("no host that answers has data of (\\S+)\\. ");

  private final TwoSites center;
  private final Client operator;
  private final Site site;
  private final SortedSet<String> lost = new TreeSet<>();
  private final SortedSet<String> fetched = new TreeSet<>();
  private boolean isClusterGone;
  private boolean hasRepeatedImport;
  private String lastFailure = "";

  Repair(TwoSites center, Client operator) {
    this.center = center;
    this.operator = operator;
    this.site = operator.site;
  }

  /** Blocks. Returns the status of the ready cluster, or empty if no copy of its metadata is left. */
  Optional<ClusterStatus> run() {
    return center.world.join(CompletableFuture.supplyAsync(this::repair, operator.process::spawn));
  }

  private Optional<ClusterStatus> repair() {
    site.hosts.stream()
        .filter(host -> !host.wanted.equals(site.wanted) || host.hasFormerEndpoints())
        .forEach(host -> host.stop(0));
    ClusterStatus status = awaitReady();
    for (int round = 0;
        round < ROUNDS_MAX && !status.problems().isEmpty() && !isClusterGone;
        round++) {
      correctEndpoints(status);
      upgradeOutdatedTargets(status);
      addHostIfAllLeave(status);
      follow(String.join("\n", status.problems()));
      awaitRestarts();
      status = awaitReady();
    }
    ClusterStatus last = status;
    center.check(
        last.problems().isEmpty() || isClusterGone,
        "BecomesReady",
        () ->
            site
                + ": "
                + last.problems()
                + (lastFailure.isEmpty() ? "" : "; recover: " + lastFailure)
                + "\n"
                + last);
    center.world.reached(
        isClusterGone
            ? "CLUSTER_DESTROYED"
            : site.damage.mayHaveLostMajority ? "READY_AFTER_DAMAGE" : "READY_WITHOUT_RECOVERY");
    return Optional.of(last).filter(settled -> settled.problems().isEmpty());
  }

  /**
   * Waits, for one round at most, until the restarted hosts run. The status doesn't miss a host that isn't in the metadata, so its
   * problem would seem to be solved while it is down.
   */
  private void awaitRestarts() {
    for (int poll = 0;
        poll < POLLS_PER_ROUND && site.hosts.stream().anyMatch(Host::isStarting);
        poll++) {
      center.world.sleep(World.SECOND);
    }
  }

  private ClusterStatus awaitReady() {
    ClusterStatus status = operator.status();
    for (int poll = 1; poll < POLLS_PER_ROUND && !status.problems().isEmpty(); poll++) {
      center.world.sleep(World.SECOND);
      status = operator.status();
    }
    return status;
  }

  /**
   * Adds each host again whose recorded endpoint is outdated. A host that has moved without its data can't correct the endpoint
   * itself.
   */
  private void correctEndpoints(ClusterStatus status) {
    Stream<String> outdated =
        status.hosts().stream()
            .filter(listed -> !listed.endpoint().equals(site.host(listed.name()).endpoint))
            .map(ClusterStatus.Host::name);
    Stream.concat(outdated, matches(UNRECORDED, String.join("\n", status.problems())))
        .distinct()
        .map(site::host)
        .filter(host -> site.wanted.isEmpty())
        .forEach(this::add);
  }

  /**
   * Adds an empty host if the status advises this and all data hosts are leaving. The other advice, to lower the number of replicas,
   * can't help then.
   */
  private void addHostIfAllLeave(ClusterStatus status) {
    if (status.problems().stream().noneMatch(problem -> problem.contains("Add one"))
        || !status.hosts().stream().allMatch(host -> host.isLeaving() || host.isWitness())) {
      return;
    }
    List<String> listed = status.hosts().stream().map(ClusterStatus.Host::name).toList();
    Host added =
        center.pick(
            site.hosts.stream()
                .filter(host -> !listed.contains(host.name) && !host.isWitness)
                .toList());
    added.seeds = site.hosts;
    added.reinstall();
    add(added);
  }

  private void follow(String advice) {
    center.note(operator.process, advice);
    List<String> wrong =
        Stream.concat(
                matches(FOREIGN, advice).flatMap(this::hostsAt),
                matches(TO_EMPTY, advice).flatMap(names -> Stream.of(names.split(", ", -1))))
            .distinct()
            .toList();
    wrong.forEach(name -> site.host(name).empty(0));
    site.hosts.stream()
        .filter(host -> host.directory.isBeyondRepair && advice.contains(host.name + " at "))
        .forEach(host -> host.empty(0));
    matches(LACKS_SEEDS, advice)
        .map(site::host)
        .filter(host -> !host.seeds.equals(site.hosts))
        .forEach(this::completeSeeds);
    List<String> duplicates = matches(EMPTY_DUPLICATE, advice).toList();
    duplicates.forEach(this::stopProcessAt);
    fetchMisplacedDirectories(advice);
    if (advice.contains("lower the number of replicas")) {
      operator.attempt("replicas 1", admin -> admin.setReplicas(1));
      operator.attempt("replicas of x 0", admin -> admin.setReplicas("x", 0));
    }
    matches(UNMOUNTED, advice).map(site::host).forEach(this::allowRefill);
    matches(MISPLACED, advice).map(site::host).forEach(this::moveDirectoryBack);
    matches(WORN_OUT, advice).forEach(name -> site.host(name).empty(0));
    matches(FENCED, advice).forEach(name -> site.host(name).stop(0));
    // A restart is advised only without a leader. With one, the host must recover by itself.
    if (site.damage.mayHaveLostMajority && advice.contains("has no leader")) {
      matches(ROLLED_BACK, advice).forEach(name -> site.host(name).stop(0));
    }
    matches(STOPPED, advice).map(site::host).forEach(this::upgrade);
    matches(UNRESTORABLE, advice).forEach(name -> site.groups.delete(operator, name));
    matches(UNIMPORTED, advice).map(site::host).forEach(this::finishImport);
    matches(MISSING, advice)
        .filter(name -> site.hasArchive)
        .forEach(name -> site.groups.restore(operator, name, Instant.MAX));
    matches(STRANGER, advice)
        .filter(name -> site.damage.recoveries > 0) // Only a recovery forgets hosts.
        .map(site::host)
        .forEach(this::add);
    if (wrong.isEmpty() && duplicates.isEmpty() && NEEDS_RECOVERY.matcher(advice).find()) {
      if (site.damage.mayHaveLostMajority) {
        recover();
      } else { // The first step of the documented procedure: start all hosts with their data.
        site.hosts.stream()
            .filter(host -> host.cluster() == NO_CLUSTER)
            .forEach(this::moveDirectoryBack);
      }
    }
  }

  private Stream<String> hostsAt(String endpoints) {
    List<String> listed = List.of(endpoints.split(", ", -1));
    return site.hosts.stream()
        .filter(host -> listed.contains(host.endpoint))
        .map(host -> host.name);
  }

  private void add(Host host) {
    if (site.wanted.isEmpty()) {
      operator.attempt("add " + host.name, admin -> admin.addHost(host.name, host.endpoint));
    } else if (!site.wanted.contains(host)) {
      site.wanted = Stream.concat(site.wanted.stream(), Stream.of(host)).toList();
      site.hosts.forEach(each -> each.stop(0));
    }
  }

  /**
   * Moves each directory back that the advice finds at another endpoint. If the host answers there again, it has two directories, and
   * the operator stops the misplaced one.
   */
  private void fetchMisplacedDirectories(String advice) {
    for (var match : LACKS_SEEDS_AT.matcher(advice).results().toList()) {
      Host home = site.host(match.group(1));
      boolean isMisplaced = !home.endpoint.equals(match.group(2));
      if (isMisplaced && fetched.add(home.name)) {
        moveDirectoryBack(home);
      } else if (isMisplaced) {
        stopProcessAt(match.group(2));
      }
    }
  }

  /** Stops a process for two rounds: one to correct its host's endpoint, and one for the cluster to settle. */
  private void stopProcessAt(String address) {
    center.hosts().stream()
        .filter(host -> host.address.equals(address))
        .forEach(host -> host.stop(2 * POLLS_PER_ROUND * World.SECOND));
  }

  private void moveDirectoryBack(Host home) {
    for (Host other : center.hosts()) {
      if (other != home && other.name.equals(home.name) && other.cluster() == site.cluster) {
        center.note(home, "gets its directory back from " + other);
        home.swapDirectories(other);
      }
    }
  }

  private void finishImport(Host host) {
    if (hasRepeatedImport) {
      site.groups.delete(operator, "y");
    } else {
      site.importer.start(host, false);
    }
    hasRepeatedImport = true;
  }

  private void allowRefill(Host host) {
    center.world.reached("REFILL_ALLOWED");
    host.refills = true;
    host.stop(0);
  }

  private void completeSeeds(Host host) {
    host.seeds = site.hosts;
    host.stop(0);
  }

  /** Upgrades each host whose release was too old for a group that moved to it. A move that was reverted for another reason stays a failure. */
  private void upgradeOutdatedTargets(ClusterStatus status) {
    for (var move : REVERTED.matcher(String.join("\n", status.problems())).results().toList()) {
      Host target = site.host(move.group(2));
      if (status.groups().stream()
          .anyMatch(group ->
              group.name().equals(move.group(1))
                  && group.versions().finalized() > target.version)) {
        upgrade(target);
      }
    }
  }

  private void upgrade(Host host) {
    host.version = 2;
    host.stop(0);
  }

  private void recover() {
    lastFailure = operator.recover(lost);
    matches(WITHOUT_DATA, lastFailure)
        .forEach(names -> lost.addAll(List.of(names.split(", ", -1))));
    site.damage.maySplit |= !site.damage.replaced.containsAll(lost);
    for (String group : matches(GONE, lastFailure).toList()) {
      if (group.equals("balsa.metadata")) {
        isClusterGone = true;
      } else {
        site.groups.delete(operator, group);
      }
    }
  }

  /** Returns the distinct texts that the pattern's capturing groups match in the text. */
  private static Stream<String> matches(Pattern pattern, String text) {
    return pattern
        .matcher(text)
        .results()
        .flatMap(match -> IntStream.rangeClosed(1, match.groupCount()).mapToObj(match::group))
        .filter(Objects::nonNull)
        .distinct();
  }
}
