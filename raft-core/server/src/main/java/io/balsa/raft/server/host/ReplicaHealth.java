package io.balsa.raft.server.host;

import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.metadata.Declarations;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Stops;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;

/**
 * Decides whether this host is ready, and reports its stopped replicas (decision 99). A host that isn't ready halts a rolling
 * upgrade, but also loses the traffic of all its groups. A replica therefore counts only if this host's start or disk may be the cause
 * of its problem. Thread-safe.
 */
final class ReplicaHealth {
  /** A replica that stops this soon after a restart counts as broken by it. */
  private static final Duration PROBATION = Duration.ofMinutes(10);

  /**
   * How long a host declines further replicas after one that was moved here has stopped before catching up. A restart ends the
   * pause.
   */
  private static final Duration ARRIVAL_PAUSE = Duration.ofMinutes(10);

  private final ServerContext server;
  private final Replicas replicas;
  private final long startedAt;

  /** The groups whose replicas ran before this start, and haven't moved away since. */
  private final Set<Long> restarted;

  /** When this process last saw the failure of each replica that was moved here, and stopped before catching up. */
  private final Map<Long, Long> failedArrivals = new ConcurrentHashMap<>();

  ReplicaHealth(ServerContext server, Replicas replicas) {
    this.server = server;
    this.replicas = replicas;
    startedAt = server.runtime().nanoTime();
    restarted = new ConcurrentSkipListSet<>(replicas.records.running().keySet());
  }

  /** Returns why this host isn't ready, or empty if it is. {@code RaftServer.whyNotReady} documents the rules. */
  Optional<Problem> whyNotReady() {
    return firstProblem().map(problem -> problem.withHost(server.name()));
  }

  private Optional<Problem> firstProblem() {
    Metadata metadata = server.metadata().state();
    HostRecord own = metadata.host(server.name());
    if (replicas.stateOf(Metadata.GROUP).whyClosed().isPresent()) {
      return Optional.of(
          Problem.of(Cause.REPLICA_DAMAGED).withGroup(Metadata.NAME).withDetail("it is damaged"));
    } else if (server.transport().abstentions().isSplitOff()) {
      return Optional.of(Problem.of(Cause.HOST_SPLIT_OFF));
    } else if (own.getDirectory() != server.host().identity().directory()) {
      return Optional.of(Problem.of(Cause.HOST_NOT_JOINED));
    } else if (!own.getEndpoint().equals(server.settings().endpoint())) {
      return Optional.of(
          Problem.of(Cause.ENDPOINT_DIFFERS)
              .withEndpoint(server.settings().endpoint())
              .withDetail(own.getEndpoint()));
    }
    return unhealthy(metadata)
        .filter(group ->
            mayHaveDivergedAtStart(group)
                || server.checks().of(group.getId()).flatMap(DivergenceCheck::loss).isPresent()
                || (!replicas.isReady(group)
                    && (own.getReplaced() || holdsHostBack(withOwnStop(group)))))
        .findFirst()
        .map(this::describe)
        .or(() -> replicas.machines.whyNotReady(metadata))
        .or(this::whyCutOff);
  }

  /**
   * Returns why this host is out of touch with the leader of the metadata group, if it is. This also applies to a mere learner of
   * that group.
   */
  private Optional<Problem> whyCutOff() {
    Replica metadata = replicas.get(Metadata.GROUP);
    return metadata != null && metadata.hasCaughtUp() && metadata.hasLeader()
        ? Optional.empty()
        : Optional.of(Problem.of(Cause.REPLICA_NOT_SERVING).withGroup(Metadata.NAME));
  }

  /** Returns the groups whose replicas on this host have stopped, lack a leader or haven't caught up, and the declared groups that don't exist, with the reasons. */
  SortedMap<String, Problem> groupProblems() {
    SortedMap<String, Problem> problems = new TreeMap<>();
    Metadata metadata = server.metadata().state();
    Set<String> live = metadata.liveNames();
    Declarations declarations = new Declarations(metadata);
    for (String name : server.settings().machines().keySet()) {
      if (!live.contains(name) && !metadata.isBlank() && !server.settings().isWitness()) {
        Problem absence =
            server.settings().imported().contains(name)
                ? declarations.whyUnimported(name)
                : declarations.whyAbsent(name);
        problems.put(name, absence);
      }
    }
    unhealthy(metadata).forEach(group -> problems.put(group.getName(), describe(group)));
    return problems;
  }

  private Stream<GroupRecord> unhealthy(Metadata metadata) {
    return metadata.live().stream()
        .filter(group ->
            isNeededBy(group) && (!replicas.isReady(group) || disagreement(group).isPresent()));
  }

  private Optional<Problem> disagreement(GroupRecord group) {
    DivergenceCheck check = server.checks().of(group.getId()).orElse(null);
    if (check == null) {
      return Optional.empty();
    }
    return check
        .loss()
        .map(loss -> Problem.of(Cause.HISTORY_LOST).withDetail(loss.text()))
        .or(() ->
            check
                .finding()
                .map(found -> Problem.of(Cause.REPLICA_DIVERGED).withDetail(found.text())))
        .or(() ->
            Optional.of(Problem.of(Cause.REPLICA_UNCOMPARED))
                .filter(problem -> check.isPending() && replicas.isReady(group)));
  }

  /**
   * Returns whether this host's restart may have made its replica diverge. False for a group that has failed or hasn't begun: it
   * can't compare its replicas, and must not keep the host unready for that.
   */
  private boolean mayHaveDivergedAtStart(GroupRecord group) {
    return restarted.contains(group.getId())
        && Metadata.hasEverSettled(group)
        && server.checks().of(group.getId()).filter(DivergenceCheck::mayBeBrokenByStart).isPresent()
        && !new Stops(group).hasFailed();
  }

  private boolean isNeededBy(GroupRecord group) {
    Replica replica = replicas.get(group.getId());
    return group.getPlacesList().contains(server.name())
        || (replica != null
            && group.getHoldersList().contains(server.name())
            && replica.status().committedMembership().isVoter(server.settings().self()));
  }

  private Problem describe(GroupRecord group) {
    return replicas
        .failureOf(group.getId())
        .map(failure ->
            Problem.of(replicas.stateOf(group.getId()).causeOfFailure()).withDetail(failure))
        .or(() -> disagreement(group))
        .orElse(Problem.of(Cause.REPLICA_NOT_SERVING))
        .withGroup(group.getName())
        .withHost(server.name());
  }

  private boolean holdsHostBack(GroupRecord group) {
    if (group.getId() == Metadata.GROUP || replicas.isDamaged(group.getId())) {
      return true;
    } else if (!Metadata.hasEverSettled(group)) {
      return false; // It is still being created, restored or imported.
    }
    Stops stops = new Stops(group);
    Optional<GroupRecord.Stop> own = stops.on(server.name());
    if (own.isPresent()) {
      return own.get().getAtStart()
          && !own.get().getOnArrival()
          && !stops.hasFailedAtSeveralStarts();
    }
    Replica replica = replicas.get(group.getId());
    boolean isArriving = !Metadata.isSettled(group) && !restarted.contains(group.getId());
    boolean lacksOnlyLeader =
        replica != null
            && replica.node().filter(node -> node.problem().isEmpty()).isPresent()
            && replica.votesWith(server.host().identity().directory());
    return !stops.hasFailed() && !isArriving && !lacksOnlyLeader;
  }

  /**
   * Returns the group's record, updated with whether this host's replica has stopped, and whether a move to this host has failed.
   * A failed move stays recorded after the replica is gone, or it would be repeated at once.
   */
  GroupRecord report(GroupRecord recorded) {
    if (!recorded.getHoldersList().contains(server.name())
        && !replicas.records.isStored(recorded.getId())) {
      restarted.remove(recorded.getId());
    }
    GroupRecord group = withOwnStop(recorded);
    boolean hasStopped = new Stops(group).isOnArrival(server.name());
    boolean isListed = group.getFailedTargetsList().contains(server.name());
    if (hasStopped) {
      replicas
          .failureOf(group.getId())
          .ifPresent(any -> failedArrivals.put(group.getId(), server.runtime().nanoTime()));
      return isListed ? group : group.toBuilder().addFailedTargets(server.name()).build();
    } else if (!isListed) {
      return group;
    }
    failedArrivals
        .values()
        .removeIf(at -> server.runtime().nanoTime() - at >= ARRIVAL_PAUSE.toNanos());
    return failedArrivals.containsKey(group.getId()) && !replicas.isReady(group)
        ? group
        : group.toBuilder()
            .clearFailedTargets()
            .addAllFailedTargets(
                group.getFailedTargetsList().stream()
                    .filter(host -> !host.equals(server.name()))
                    .toList())
            .build();
  }

  /**
   * Returns the group's record, updated with whether this host's replica has stopped. A recorded stop is kept across restarts, so
   * that they aren't blamed for it.
   */
  private GroupRecord withOwnStop(GroupRecord group) {
    long id = group.getId();
    Replica replica = replicas.get(id);
    boolean hasCaughtUp = replica != null && replica.hasCaughtUp();
    Stops stops = new Stops(group);
    if (id == Metadata.GROUP
        || (hasCaughtUp && replica != null && replica.isRunning())
        || !group.getHoldersList().contains(server.name())
        || replicas.isDamaged(id)) {
      return stops.retain(host -> !host.equals(server.name()));
    } else if (replicas.failureOf(id).isEmpty()) {
      return group;
    }
    GroupRecord.Stop own =
        stops
            .on(server.name())
            .orElseGet(() -> newStop(group, hasCaughtUp || replicas.hadCaughtUp(id)));
    // Doesn't blame this host's start if replicas that weren't just started have failed too.
    boolean isShared =
        stops.hasFailedInService()
            || (hasCaughtUp
                && !group.getStopsList().stream().allMatch(GroupRecord.Stop::getAtStart));
    GroupRecord.Stop stop = isShared ? own.toBuilder().setAtStart(false).build() : own;
    return group.getStopsList().contains(stop)
        ? group
        : stops.retain(host -> !host.equals(server.name())).toBuilder().addStops(stop).build();
  }

  private GroupRecord.Stop newStop(GroupRecord group, boolean hasCaughtUp) {
    boolean isRestarted = restarted.contains(group.getId());
    boolean isOnProbation =
        isRestarted && server.runtime().nanoTime() - startedAt < PROBATION.toNanos();
    return GroupRecord.Stop.newBuilder()
        .setHost(server.name())
        .setAtStart(!hasCaughtUp || isOnProbation)
        .setOnArrival(!hasCaughtUp && !isRestarted && Metadata.hasEverSettled(group))
        .build();
  }
}
