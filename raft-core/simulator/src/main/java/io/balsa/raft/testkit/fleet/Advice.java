package io.balsa.raft.testkit.fleet;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.Restore;
import io.balsa.raft.server.problem.AdminException;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.testkit.fleet.Operator.Need;
import io.balsa.raft.testkit.world.World;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Carries out the {@link Remedy remedies} of one repair. Gives up data only if the operator's earlier mistakes explain the need. */
final class Advice {
  private final Client client;
  private final Site site;
  private final Fleet fleet;
  private final Predicate<Need> isExplained;
  private final Set<String> lost = new TreeSet<>();
  private final Set<Host> stopped = new HashSet<>();
  private final Map<String, Integer> attempts = new HashMap<>();
  private List<Problem> lastRecovery = List.of();
  private boolean isClusterGone;

  Advice(Client client, Predicate<Need> isExplained) {
    this.client = client;
    this.isExplained = isExplained;
    site = client.site;
    fleet = site.fleet;
  }

  boolean isClusterGone() {
    return isClusterGone;
  }

  /** Follows the advice in the error of a failed start, and starts the server again. */
  void followError(Host host, RaftException error) {
    Problem problem = Problem.findIn(error).orElse(Problem.of(Cause.OTHER));
    switch (problem.cause()) {
      case DIRECTORY_MOVED -> {
        fleet.world.reached("ADVICE_MOVED_FROM");
        String former = problem.endpoints().getFirst();
        host.declaration =
            fleet.sites.contains(site) || former.startsWith(site.name)
                ? builder -> builder.movedFrom(former)
                : builder -> builder.forkedFrom(former, site.name);
      }
      case DIRECTORY_OF_OTHER_HOST -> replaceDirectory(host);
      case LOG_MISSING -> mountOrRefill(host);
      case REPAIR_NEEDS_QUORUM, REPAIR_REFUSED -> {
        if (count("repair " + host) > 1
            && (problem.cause() == Cause.REPAIR_REFUSED
                || isExplained.test(Need.GIVING_UP_A_DIRECTORY))) {
          fleet.world.reached("ADVICE_GIVE_UP_DATA");
          replaceDirectory(host);
        }
      }
      default -> fleet.check(false, "AdviceHelps", () -> host + " gives no advice: " + error);
    }
    host.restart();
  }

  /**
   * Applies the least harmful remedy that does anything, and returns whether there is one. A remedy that has failed twice no longer
   * holds up the others.
   */
  boolean followStatus(ClusterStatus status, List<Problem> problems) {
    Map<Remedy, List<Problem>> remedies =
        problems.stream()
            .collect(
                Collectors.groupingBy(
                    problem -> Remedy.of(problem.cause()), TreeMap::new, Collectors.toList()));
    boolean hasActed = false;
    for (var each : remedies.entrySet()) {
      if (apply(each.getKey(), each.getValue(), status)) {
        hasActed = true;
        fleet.note(client.process, "has followed the advice " + each.getKey());
        fleet.world.reached("ADVICE_" + each.getKey());
        if (count(each.getKey() + " " + hostsOf(each.getValue())) <= 2) {
          break;
        }
      }
    }
    return hasActed;
  }

  private boolean apply(Remedy remedy, List<Problem> problems, ClusterStatus status) {
    List<Host> hosts = hostsOf(problems);
    List<String> groups =
        problems.stream().flatMap(problem -> problem.group().stream()).distinct().toList();
    boolean canChange =
        status.group("balsa.metadata").flatMap(ClusterStatus.Group::leader).isPresent();
    return switch (remedy) {
      case WAIT, ACCEPT -> false;
      case FOREIGN -> each(foreignHosts(problems), this::replaceDirectory);
      case MOUNT -> each(hosts, this::mountOrRefill);
      case SEEDS -> each(problems, this::correctSeeds);
      case STOP_DUPLICATE -> each(problems, problem -> stop(problem.endpoints().getFirst()));
      case FETCH_DIRECTORY -> each(hosts, this::fetchDirectory);
      case RECORD_ENDPOINT -> canChange && site.wanted.isEmpty() && each(hosts, client::add);
      case ADD_HOST ->
          canChange && isExplained.test(Need.ADDING_A_FORGOTTEN_HOST) && each(hosts, client::add);
      case START -> each(problems, problem -> startOrRemove(problem, status, canChange));
      case UPGRADE -> each(problems, problem -> upgrade(problem, status));
      case RESTART -> each(hosts, this::restart);
      case RESTART_TO_VOTE ->
          (isExplained.test(Need.RESTART_DESPITE_LEADERS)
                  || (isExplained.test(Need.RECOVERY) && lacksLeader(status)))
              && each(hosts, this::restart);
      case FEWER_REPLICAS -> canChange && makeRoom(status);
      case FINISH_IMPORT -> each(hosts, this::finishImport);
      case RESTORE -> canChange && site.hasArchive && each(groups, this::restore);
      case DELETE_GROUP -> canChange && each(groups, this::delete);
      case OTHER_DISK -> each(hosts, this::empty);
      case KEEP_ONE_SIDE ->
          isExplained.test(Need.GIVING_UP_A_DIRECTORY) && each(hosts, this::empty);
      case EMPTY ->
          isExplained.test(Need.GIVING_UP_A_DIRECTORY)
              && !hosts.isEmpty()
              && empty(hosts.getFirst());
      case RECOVER -> recover(problems);
    };
  }

  private int count(String attempt) {
    return attempts.merge(attempt, 1, Integer::sum);
  }

  /** Applies the action to all subjects, and returns whether it has done anything. */
  private static <T> boolean each(List<T> subjects, Predicate<T> action) {
    return !subjects.stream().filter(action).toList().isEmpty();
  }

  private List<Host> hostsOf(List<Problem> problems) {
    return problems.stream()
        .flatMap(problem -> problem.hosts().stream())
        .distinct()
        .flatMap(name -> site.find(name).stream())
        .toList();
  }

  private List<Host> foreignHosts(List<Problem> problems) {
    return site.running().stream()
        .filter(host -> problems.stream().anyMatch(it -> it.endpoints().contains(host.endpoint)))
        .toList();
  }

  private static boolean lacksLeader(ClusterStatus status) {
    return status.groups().stream().anyMatch(it -> !it.isDeleted() && it.leader().isEmpty());
  }

  @CanIgnoreReturnValue
  private boolean replaceDirectory(Host host) {
    return host.hasWrongVolume() ? mountOrRefill(host) : empty(host);
  }

  @CanIgnoreReturnValue
  private boolean mountOrRefill(Host host) {
    host.mustWait = false;
    if (host.hasWrongVolume()) {
      host.mount(host.own(), 0);
    } else if (!host.refills) {
      fleet.world.reached("REFILL_ALLOWED");
      host.refills = true;
    }
    return restart(host);
  }

  private boolean empty(Host host) {
    host.empty(0);
    host.refills = true;
    return restart(host);
  }

  private boolean restart(Host host) {
    host.restart();
    return true;
  }

  /**
   * Completes the seeds of a host. If its directory runs at another site, fetches it. If the host answers there again, it has two
   * directories, and the misplaced one is stopped.
   */
  private boolean correctSeeds(Problem problem) {
    Host host = problem.host().flatMap(site::find).orElse(null);
    if (host == null) {
      return false;
    }
    boolean isOutdated =
        host.hasFormerEndpoints() || !(host.seeds.isEmpty() || host.seeds.equals(site.hosts));
    host.seeds = List.of();
    boolean hasFetched =
        each(
            problem.endpoints().stream().filter(at -> !at.equals(host.endpoint)).toList(),
            at -> count("fetch " + host) == 1 ? fetchDirectory(host) : stop(at));
    return (isOutdated && restart(host)) || hasFetched;
  }

  /** Stops a process for long enough to correct its host's endpoint, and for the cluster to settle. */
  private boolean stop(String address) {
    List<Host> there = fleet.hosts().stream().filter(host -> host.address.equals(address)).toList();
    there.forEach(host -> host.restartAfter(30 * World.SECOND));
    stopped.addAll(there);
    return !there.isEmpty();
  }

  /** Brings a host's directory back from its namesake at the other site. */
  private boolean fetchDirectory(Host home) {
    for (Host other : fleet.sites.contains(site) ? fleet.hosts() : List.<Host>of()) {
      if (other != home && other.name.equals(home.name) && other.cluster() == site.cluster) {
        fleet.note(home, "gets its directory back from " + other);
        home.swapDirectories(other);
        return true;
      }
    }
    return false;
  }

  /**
   * Starts a silent host, records its endpoint, or removes it if it has no machine. The metadata can name a host that wasn't copied,
   * that was removed after its disk image was taken, or that has moved without data.
   */
  private boolean startOrRemove(Problem problem, ClusterStatus status, boolean canChange) {
    String name = problem.host().orElse("");
    Host host = site.find(name).orElse(null);
    if (host != null && !host.isOn) {
      return empty(host);
    } else if (host != null) {
      return canChange
          && site.wanted.isEmpty()
          && status.hosts().stream()
              .anyMatch(it -> it.name().equals(name) && !it.endpoint().equals(host.endpoint))
          && client.add(host);
    } else if (canChange) {
      client.attempt("replicas 1", admin -> admin.setReplicas(1));
      client.attempt("remove " + name, admin -> admin.removeHost(name));
    }
    return false; // The removal may need a recovery.
  }

  /** Upgrades a host whose replica has stopped. A move that was reverted for another reason than an old release stays a failure. */
  private boolean upgrade(Problem problem, ClusterStatus status) {
    Host host = problem.host().flatMap(site::find).orElse(null);
    if (host == null
        || (problem.cause() == Cause.MOVE_REVERTED
            && problem
                .group()
                .flatMap(status::group)
                .filter(group -> group.versions().finalized() > host.version)
                .isEmpty())
        || !isExplained.test(Need.REOPENING_A_REPLICA)) {
      return false;
    }
    host.version = 2;
    return restart(host);
  }

  /** Lowers the number of replicas. That can't help if all data hosts are leaving, so an empty one is added then. */
  private boolean makeRoom(ClusterStatus status) {
    List<String> listed = status.hosts().stream().map(ClusterStatus.Host::name).toList();
    List<Host> spare =
        site.hosts.stream().filter(host -> !listed.contains(host.name) && !host.isWitness).toList();
    if (!spare.isEmpty()
        && status.hosts().stream().allMatch(it -> it.isLeaving() || it.isWitness())) {
      Host added = fleet.pick(spare);
      added.seeds = List.of();
      added.reinstall();
      added.restart();
      client.add(added);
    }
    client.attempt("replicas 1", admin -> admin.setReplicas(1));
    client.attempt("replicas of x 0", admin -> admin.setReplicas("x", 0));
    return true;
  }

  private boolean finishImport(Host host) {
    if (count("import") > 1) {
      return delete("y");
    }
    site.importer.start(host, false);
    return true;
  }

  private boolean restore(String group) {
    site.groups.restore(client, group, Restore.to(Instant.MAX).acceptingLoss());
    return true;
  }

  @CanIgnoreReturnValue
  private boolean delete(String group) {
    site.groups.delete(client, group);
    return true;
  }

  /** Follows the documented procedure: starts all hosts with their data, and only then recovers. */
  private boolean recover(List<Problem> problems) {
    if (each(site.running().stream().filter(Host::hasWrongVolume).toList(), this::mountOrRefill)) {
      return true;
    } else if (!isExplained.test(Need.RECOVERY)) {
      return each(
          site.hosts.stream().filter(host -> host.cluster() == NO_CLUSTER).toList(),
          this::fetchDirectory);
    } else if (site.running().stream()
        .anyMatch(it -> it.server().isEmpty() && !stopped.contains(it))) {
      return false;
    } else if (problems.stream().anyMatch(problem -> problem.cause() == Cause.NO_HOST_ANSWERS)) {
      isClusterGone = isExplained.test(Need.GIVING_UP_A_GROUP);
      return false;
    }
    recoverNamingLostHosts();
    if (isExplained.test(Need.GIVING_UP_A_GROUP)) {
      isClusterGone = !obstacles(Cause.METADATA_GONE).isEmpty();
      if (each(obstacles(Cause.GROUP_DATA_GONE), gone -> delete(gone.group().orElseThrow()))) {
        recoverNamingLostHosts();
      }
    }
    return true;
  }

  private void recoverNamingLostHosts() {
    do {
      site.damage.maySplit |= !site.damage.replaced.containsAll(lost);
      lastRecovery = client.recover(lost).map(AdminException::problems).orElse(List.of());
    } while (each(
        obstacles(Cause.HOST_SILENT, Cause.HOSTS_WITHOUT_DATA), it -> lost.addAll(it.hosts())));
  }

  private List<Problem> obstacles(Cause... causes) {
    return lastRecovery.stream().filter(it -> List.of(causes).contains(it.cause())).toList();
  }

  @Override
  public String toString() {
    return "recover: %s, starts: %s"
        .formatted(lastRecovery, site.running().stream().flatMap(it -> it.error.stream()).toList());
  }
}
