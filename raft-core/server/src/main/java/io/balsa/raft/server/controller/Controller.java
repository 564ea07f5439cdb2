package io.balsa.raft.server.controller;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.Balancer;
import io.balsa.raft.server.metadata.Coverage;
import io.balsa.raft.server.metadata.Declarations;
import io.balsa.raft.server.metadata.Deletions;
import io.balsa.raft.server.metadata.HolderRelease;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.metadata.Stops;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of the metadata group's leader: records the first hosts and the configured groups, assigns the replicas of all groups
 * to hosts, and removes what is no longer needed. Runs on the lane of the {@code HostAgent}.
 */
public final class Controller {
  private static final Logger log = LoggerFactory.getLogger(Controller.class);

  private final ServerSettings settings;
  private final RaftRuntime runtime;
  private final Predicate<String> allowsNewGroup;
  private final Liveness liveness;

  /**
   * When this process first saw each deleted group. The retention counts from this time, so that a jump of the wall clock can't
   * end it early.
   */
  private final Map<Long, Long> deletionSeenAt = new HashMap<>();

  /** When this process last saw that a deleted group had to outlive its retention, which then begins anew. */
  private final Map<Long, Long> keptAt = new HashMap<>();

  /** Why declared groups wait for the administrator, as last logged. */
  private List<Problem> lastWaiting = List.of();

  /**
   * The metadata that last needed no change, and the time until which it isn't examined again. Each examination visits every
   * group.
   */
  private Metadata idleState = Metadata.EMPTY;

  private long idleUntil;

  /** @param allowsNewGroup whether a declared group may begin empty */
  public Controller(
      ServerSettings settings, RaftRuntime runtime, Predicate<String> allowsNewGroup) {
    this.settings = settings;
    this.runtime = runtime;
    this.allowsNewGroup = allowsNewGroup;
    this.liveness = new Liveness(settings.config().electionTimeoutNanos());
  }

  /**
   * Returns the next change of the cluster's metadata that its leader should propose. The change is empty if nothing is left to
   * do.
   */
  public MetadataChange.Builder nextChange(Metadata metadata, NodeStatus leader) {
    MetadataChange.Builder change = metadata.change();
    liveness.update(leader, runtime.nanoTime());
    if (runtime.nanoTime() < idleUntil && metadata.equals(idleState)) {
      return change;
    }
    Placement placement = new Placement(metadata, liveness::isResponsive);
    List<Runnable> steps =
        List.of(
            () -> recordFirstHosts(metadata, leader, change),
            () -> followWantedHosts(metadata, change),
            () -> advanceRestores(metadata, Metadata.epochOf(leader), placement, change),
            () -> changePlaces(metadata, placement::repaired, change),
            () ->
                changePlaces(
                    metadata,
                    group -> placement.withoutFailedTargets(group, liveness::isGone),
                    change),
            () ->
                createGroups(
                    metadata, new NewGroups(metadata, Metadata.epochOf(leader), placement), change),
            () -> removeDrainedHosts(metadata, change),
            () -> change.addAllGroups(new Declarations(metadata).newlyUndeclared()),
            () -> purgeGroups(metadata, change),
            () -> change.addAllGroups(new Balancer(metadata, placement).nextSteps()),
            () -> watchTargets(metadata, change));
    for (int i = 0; i < steps.size() && Metadata.isEmpty(change); i++) {
      steps.get(i).run();
    }
    if (Metadata.isEmpty(change)) {
      idleState = metadata;
      idleUntil = runtime.nanoTime() + settings.config().electionTimeoutNanos() / 4;
    }
    if (metadata.isBlank()
        || liveness.isCurrent()
        || change.getGroupsList().stream().noneMatch(group -> choosesHosts(metadata, group))) {
      return change;
    }

    return liveness.needsProbe() ? probe(metadata, metadata.change()) : metadata.change();
  }

  /** Returns a change without an effect, whose log entry the hosts must acknowledge. This shows which of them are running. */
  private static MetadataChange.Builder probe(Metadata metadata, MetadataChange.Builder change) {
    return change.setReplicas(metadata.replicas());
  }

  private void watchTargets(Metadata metadata, MetadataChange.Builder change) {
    if (metadata.live().stream()
        .filter(group -> !Metadata.isSettled(group) && !new Stops(group).hasFailed())
        .flatMap(group -> Placement.targets(group).stream())
        .anyMatch(liveness::isUnobserved)) {
      var _ = probe(metadata, change);
    }
  }

  private static boolean choosesHosts(Metadata metadata, GroupRecord changed) {
    GroupRecord old = metadata.groups().get(changed.getId());
    return old == null
        || !Set.copyOf(changed.getPlacesList()).equals(Set.copyOf(old.getPlacesList()));
  }

  private void recordFirstHosts(
      Metadata metadata, NodeStatus leader, MetadataChange.Builder change) {
    if (metadata.version() > 0) {
      return;
    }
    List<String> voters = leader.membership().voters().stream().map(NodeId::value).toList();
    leader
        .membership()
        .withEndpoints(settings.seeds())
        .endpoints()
        .forEach(
            (id, endpoint) -> change.addHostsBuilder().setName(id.value()).setEndpoint(endpoint));
    change
        .setReplicas(settings.replicas())
        .addGroups(
            Placement.withPlaces(
                GroupRecord.newBuilder().setId(Metadata.GROUP).setName(Metadata.NAME).build(),
                voters));
  }

  private void followWantedHosts(Metadata metadata, MetadataChange.Builder change) {
    SortedMap<NodeId, String> wanted = settings.wantedHosts();
    wanted.forEach((id, endpoint) -> {
      HostRecord host = metadata.host(id.value());
      // Takes the endpoint from the configured list only for a new, leaving or unregistered
      // host. A registered host records its own endpoint, which may be newer.
      if (host.getLeaving()
          || (host.getDirectory() == NO_DIRECTORY && !host.getEndpoint().equals(endpoint))) {
        change.addHosts(host.toBuilder().setLeaving(false).setEndpoint(endpoint));
      }
    });
    for (HostRecord host : metadata.hosts().values()) {
      if (!wanted.isEmpty()
          && !host.getLeaving()
          && !wanted.containsKey(NodeId.of(host.getName()))) {
        change.addHosts(host.toBuilder().setLeaving(true));
      }
    }
  }

  private static void changePlaces(
      Metadata metadata,
      Function<GroupRecord, List<String>> choice,
      MetadataChange.Builder change) {
    for (GroupRecord group : metadata.live()) {
      List<String> places = choice.apply(group);
      if (!places.equals(group.getPlacesList())) {
        change.addGroups(Placement.withPlaces(group, places));
      }
    }
  }

  private void advanceRestores(
      Metadata metadata, long epoch, Placement placement, MetadataChange.Builder change) {
    NewGroups groups = new NewGroups(metadata, epoch, placement);
    for (GroupRecord attempt : Restores.pending(metadata)) {
      RestoreSwitch restore =
          new RestoreSwitch(metadata, epoch, groups, liveness, runtime, attempt);
      if (Metadata.isEmpty(change.addAllGroups(restore.next())) && restore.needsProbe()) {
        var _ = probe(metadata, change);
      }
      if (!Metadata.isEmpty(change)) {
        return;
      }
    }
  }

  /**
   * Creates a group only when all data hosts declare it. In a rolling update, a group on hosts that can't run it would make all
   * hosts unready, and so stop the update.
   */
  private void createGroups(Metadata metadata, NewGroups groups, MetadataChange.Builder change) {
    Declarations declarations = new Declarations(metadata);
    List<Problem> waiting = new ArrayList<>();
    for (String name : declarations.absent()) {
      Problem absence = declarations.whyAbsent(name);
      OptionalInt version = metadata.firstVersion(name, true);
      if (absence.cause() == Cause.GROUP_UNDECLARED || absence.cause() == Cause.GROUP_REDECLARED) {
        waiting.add(absence);
      } else if (absence.cause() == Cause.GROUP_MISSING
          && version.isPresent()
          && groups.obstacle(name).isEmpty()
          && allowsNewGroup.test(name)) {
        groups
            .create(
                GroupRecord.newBuilder().setName(name).setId(NewGroups.newId(runtime)).build(),
                version.getAsInt())
            .ifPresent(change::addGroups);
      }
    }
    if (!waiting.isEmpty() && !waiting.equals(lastWaiting)) {
      log.warn("{}: {}", settings.self(), Problem.describe(waiting));
    }
    lastWaiting = waiting;
  }

  private static void removeDrainedHosts(Metadata metadata, MetadataChange.Builder change) {
    for (HostRecord host : metadata.hosts().values()) {
      if (host.getLeaving() && metadata.groupsThatNeed(host.getName()).isEmpty()) {
        change.addRemovedHosts(host.getName());
      }
    }
    // Stops waiting for removed hosts to confirm the deletion of a group. That includes hosts that
    // were removed earlier, which an undeletion or a recovery can list again.
    change.addAllGroups(
        HolderRelease.UNCONFIRMED.apply(
            metadata.groups().values(),
            host ->
                !metadata.hosts().containsKey(host)
                    || change.getRemovedHostsList().contains(host)));
  }

  private void purgeGroups(Metadata metadata, MetadataChange.Builder change) {
    List<GroupRecord> deleted =
        metadata.groups().values().stream()
            .filter(group -> group.getState() == State.DELETED && !Restores.isAttempt(group))
            .toList();
    Set<Long> ids = deleted.stream().map(GroupRecord::getId).collect(Collectors.toSet());
    deletionSeenAt.keySet().retainAll(ids);
    keptAt.keySet().retainAll(ids);
    for (GroupRecord group : deleted) {
      if (isOlderThan(group, settings.retention()) && hasExpired(metadata, group)) {
        log.info(
            "{}: deleting the data of the group {} for good", settings.self(), group.getName());
        change.addGroups(group.toBuilder().setState(State.PURGED).clearFirstMembership());
      }
    }
  }

  private boolean isOlderThan(GroupRecord deleted, Duration age) {
    long now = runtime.nanoTime();
    return now - deletionSeenAt.computeIfAbsent(deleted.getId(), id -> now)
            >= age.dividedBy(24).toNanos()
        && runtime.currentTimeMillis() - deleted.getDeletedMillis() >= age.toMillis();
  }

  /** Returns whether no report shows a complete archive yet, because a host of the deleted group is uploading or silent. */
  private boolean mayBeUnarchived(GroupRecord deleted) {
    var end = Coverage.endOf(deleted);
    return deleted.getHoldersCount() > 0
        && (end.getLastCommand() > end.getArchived()
            || (end.getHostsCount() == 0 && settings.archives().isPresent()));
  }

  /** Keeps commands that the archive lacks for as long as the archive would have. */
  private boolean hasExpired(Metadata metadata, GroupRecord deleted) {
    Cause reason =
        new Deletions(metadata)
            .whyKept(deleted)
            .orElse(mayBeUnarchived(deleted) ? Cause.KEPT_UNARCHIVED : null);
    long now = runtime.nanoTime();
    if (reason == null) {
      Long kept = keptAt.get(deleted.getId());
      return kept == null || now - kept >= settings.retention().toNanos();
    } else if (reason == Cause.KEPT_UNARCHIVED) {
      return isOlderThan(deleted, settings.archiverConfig().retention());
    }
    keptAt.put(deleted.getId(), now);
    return false;
  }
}
