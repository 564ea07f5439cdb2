package io.balsa.raft.server.host;

import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.controller.Controller;
import io.balsa.raft.server.controller.GroupMove;
import io.balsa.raft.server.host.ReplicaEvent.Delete;
import io.balsa.raft.server.host.ReplicaEvent.Disposal;
import io.balsa.raft.server.metadata.HolderRelease;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.rpc.Protobuf;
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
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this host follow the metadata: opens and deletes its replicas, moves the groups that it leads, and reports what it has
 * done. It keeps no plan, so a restart continues whatever was interrupted. Runs on one lane, and leaves slow work to the {@link ReplicaTasks}.
 */
final class HostAgent {
  private static final Logger log = LoggerFactory.getLogger(HostAgent.class);
  private static final int HAND_OVER_PAUSE_TIMEOUTS = 10;

  /** A problem that recurs within this time isn't logged again. */
  private static final Duration PROBLEM_MEMORY = Duration.ofMinutes(1);

  private static final int GROUPS_PER_TICK = 128;

  private final ServerContext server;
  private final Replicas replicas;
  private final Controller controller;
  private final ReplicaRepairs repairs;
  private final ReplicaHealth health;
  private final RequestedSnapshots snapshots;
  private final Archives archives;
  private final RestoreBuilds restores;
  private final RaftRuntime.Lane lane;
  private final AtomicLong ticks = new AtomicLong();
  private final AtomicBoolean isScheduled = new AtomicBoolean();

  /** The pending change of each group's membership, and of the metadata. */
  private final Map<Long, CompletableFuture<?>> moves = new HashMap<>();

  /**
   * The records of groups without a pending move that this host has already processed. The agent skips them until their replica
   * changes or a {@link #tick} selects them. Otherwise, each event would make it examine every replica.
   */
  private final Map<Long, GroupRecord> followed = new ConcurrentHashMap<>();

  /**
   * For each group, the generation of its record in which this host last tried a leadership transfer for a pinned leader or a
   * drain.
   */
  private final Map<Long, Long> handOvers = new HashMap<>();

  private Map<String, HostRecord> followedHosts = Map.of();
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);

  private String lastProblem = "";
  private long lastProblemAt;
  private long restsUntil;

  /**
   * The version of the metadata that {@link #proposal} expects. Once the metadata is newer, the agent may propose again without
   * waiting for a lost proposal to time out.
   */
  private long proposedVersion;

  HostAgent(
      ServerContext server,
      Replicas replicas,
      ReplicaRepairs repairs,
      ReplicaHealth health,
      Controller controller,
      Archives archives,
      RaftRuntime.Lane lane) {
    this.server = server;
    this.replicas = replicas;
    this.controller = controller;
    this.repairs = repairs;
    this.health = health;
    this.snapshots = new RequestedSnapshots(server, replicas, this::wakeForAll);
    this.archives = archives;
    this.restores = new RestoreBuilds(server, replicas, archives);
    this.lane = lane;
    this.restsUntil = server.runtime().nanoTime();
  }

  /**
   * Schedules a round of the agent, which retries failed steps. With many groups, each tick rechecks another subset of the groups
   * that have no pending move. Thread-safe.
   */
  void tick() {
    long parts = server.metadata().state().groups().size() / GROUPS_PER_TICK + 1;
    long part = ticks.getAndIncrement() % parts;
    followed.keySet().removeIf(group -> Math.floorMod(group, parts) == part);
    wake();
  }

  /** Schedules a round of the agent that rechecks this group. Thread-safe. */
  void wakeFor(long group) {
    followed.remove(group);
    wake();
  }

  private void wakeForAll() {
    followed.clear();
    wake();
  }

  /** Schedules a round of the agent. Thread-safe. */
  void wake() {
    if (!isScheduled.getAndSet(true)) {
      lane.execute(this::runWhenRested);
    }
  }

  /**
   * Runs the next round after a pause of up to three times the last round's duration, so that one round handles the events of
   * many moves.
   */
  private void runWhenRested() {
    long start = server.runtime().nanoTime();
    if (restsUntil - start > 0) {
      lane.schedule(Duration.ofNanos(restsUntil - start), this::runWhenRested);
      return;
    }
    isScheduled.set(false);
    run();
    long end = server.runtime().nanoTime();
    restsUntil =
        end + Math.min(3 * (end - start), server.settings().config().heartbeatIntervalNanos());
  }

  /** Runs one round of the agent. Takes each step even if an earlier one has failed: on a full disk, a deletion can make room. */
  private void run() {
    for (Runnable step :
        List.<Runnable>of(
            replicas::finishTasks,
            replicas::reopenMetadata,
            repairs::advance,
            this::followMetadata)) {
      try {
        step.run();
      } catch (NodeStoppedException e) {
        log.debug("{}: the host has stopped", server.name(), e);
        return;
      } catch (StorageException | InvalidConfigException e) {
        logProblem(e);
      }
    }
  }

  private void logProblem(RuntimeException problem) {
    long now = server.runtime().nanoTime();
    if (!lastProblem.equals(problem.toString()) || now - lastProblemAt > PROBLEM_MEMORY.toNanos()) {
      log.error("{}: can't follow the metadata; retrying", server.name(), problem);
    }
    lastProblem = problem.toString();
    lastProblemAt = now;
  }

  private void followMetadata() {
    replicas.all().forEach(replica -> replica.catchUp(() -> wakeFor(replica.id().value())));
    Replica metadata = replicas.get(Metadata.GROUP);
    if (server.transport().abstentions().isSplitOff()
        || (metadata != null && metadata.isOverruledOnlyVoter())) {
      closeOnlyVoters();
    } else if (metadata != null && metadata.isRunning() && metadata.hasCaughtUp()) {
      reconcile(replicas.metadataNode().orElseThrow());
    }
  }

  /**
   * Closes the replicas that are their group's only voter, because dropping messages doesn't stop them from serving. They keep
   * their data, and open again once this host follows the cluster's metadata.
   */
  private void closeOnlyVoters() {
    for (Replica replica : replicas.all()) {
      NodeStatus status = replica.status();
      if (replica.id().value() != Metadata.GROUP
          && replica.isRunning()
          && status.isLeader()
          && status.membership().voters().size() == 1) {
        replicas.on(replica.id().value(), new ReplicaEvent.Close());
      }
    }
  }

  private void reconcile(RaftNode<Boolean> node) {
    Metadata metadata = server.metadata().state();
    requireRecordedKind(metadata.host(server.name()));
    server.addresses().follow(metadata, node);
    if (!metadata.hosts().equals(followedHosts)) {
      followedHosts = metadata.hosts();
      followed.clear();
    }
    MetadataChange.Builder change = metadata.change();
    moves.values().removeIf(CompletableFuture::isDone);
    List<StorageException> problems = new ArrayList<>();
    for (GroupRecord group : metadata.groups().values()) {
      if (group.equals(followed.get(group.getId()))) {
        continue;
      }
      if (group.getId() != Metadata.GROUP && !replicas.isInTransition(group.getId())) {
        try {
          follow(group);
        } catch (StorageException e) {
          problems.add(e); // The other groups continue. On a full disk, their deletion makes room.
          continue;
        }
      }
      if (group.getState() == State.LIVE && !replicas.isInTransition(group.getId())) {
        GroupRecord report = snapshots.answer(health.report(lead(metadata, group)));
        report = archives.reportGap(replicas.rehearsals.accept(report));
        if (!report.equals(group)) {
          change.addGroups(report);
        } else if (Metadata.isSettled(group) && !replicas.isBusy(group.getId())) {
          followed.put(group.getId(), group);
        }
      }
    }
    change.addAllGroups(restores.advance(metadata, Metadata.epochOf(node.status())));
    problems.stream().findFirst().ifPresent(this::logProblem);
    if (!proposal.isDone() && metadata.version() == proposedVersion) {
      return;
    }
    // Reports the deleted groups that this host has stopped, and that a restart won't open. A host
    // with a new data directory can't confirm that for its former directory.
    HolderRelease release =
        isReplaced(metadata) ? HolderRelease.UNCONFIRMED : HolderRelease.CONFIRMED;
    for (GroupRecord group : metadata.groups().values()) {
      if (group.getState() != State.LIVE && replicas.isStoppedForGood(group.getId())) {
        GroupRecord report = withOwnHistory(group);
        report =
            release.apply(List.of(report), server.name()::equals).stream()
                .findAny()
                .map(archives.finalUploads::withEnd)
                .orElse(report);
        if (!report.equals(group)) {
          change.addGroups(report);
        }
      }
    }
    NodeStatus status = node.status();
    if (metadata.isBlank() || !recordForgotten(metadata, change)) {
      if (Metadata.isEmpty(change) && status.isLeader()) {
        change = controller.nextChange(metadata, status);
      }
      register(metadata, status, change);
    }
    if (!Metadata.isEmpty(change) && status.leader().isPresent()) {
      Metadata.truncate(change, server.settings().config().commandBytesMax());
      proposedVersion = metadata.version();
      proposal = node.propose(Protobuf.encode(change)).thenAccept(this::wakeIfCommitted);
    }
  }

  /**
   * Fails if this host is configured as a witness but recorded as a data host, or the reverse. After the loss of its disk, it
   * would otherwise open replicas of the wrong kind.
   */
  private void requireRecordedKind(HostRecord record) {
    if (record.hasWitness() && record.getWitness() != server.settings().isWitness()) {
      throw new InvalidConfigException(
          "a host can't become or stop being a witness. Start "
              + server.name()
              + " as before, or remove it and add it with an empty directory");
    }
  }

  private void wakeIfCommitted(Outcome<?> outcome) {
    if (outcome instanceof Outcome.Committed) {
      wake();
    }
  }

  /** Returns the record of a deleted group with the history of this host's replica, once that is known. */
  private GroupRecord withOwnHistory(GroupRecord group) {
    return group.getState() == State.DELETED
            && !Restores.isAttempt(group)
            && replicas.stateOf(group.getId()) instanceof ReplicaState.Closed(var committed)
            && committed.isPresent()
        ? Proofs.withStoppedReplica(group, committed.get(), server.settings().self())
        : group;
  }

  /** Opens, stops or deletes this host's replica of a group. */
  private void follow(GroupRecord group) {
    long id = group.getId();
    boolean isStored = replicas.records.isStored(id);
    Replica replica = replicas.get(id);
    if (archives.finalUploads.delays(group, replica, this::wake)) {
      return;
    } else if (group.getState() == State.PURGED && isStored && replica == null) {
      replicas.on(id, new Delete(new Disposal.Purged(group)));
    } else if (group.getState() != State.LIVE && isStored) {
      replicas.on(id, new ReplicaEvent.GroupDeleted());
      replicas.on(id, new ReplicaEvent.Inspect());
    } else if (group.getState() == State.LIVE && !replicas.isBusy(id)) {
      if (replica != null && replica.isSupersededBy(group)) {
        log.warn(
            "{}: replacing its replica of {}, because the group was recovered without it",
            server.name(),
            group.getName());
        replicas.on(id, new Delete(new Disposal.Superseded(group)));
      } else if (group.getHoldersList().contains(server.name())) {
        replicas.ensureOpen(group);
      } else if (isStored && Metadata.isSettled(group) && mayHaveLeft(group, replica)) {
        replicas.on(id, new Delete(new Disposal.MovedAway(group, replica != null)));
      }
    }
  }

  /**
   * Returns whether it is time to delete a replica that has moved away. If a leader of an earlier release has finished the move,
   * the replica waits until a later one reports its log.
   */
  private boolean mayHaveLeft(GroupRecord group, @Nullable Replica replica) {
    return (server.settings().isWitness() || Proofs.isRecorded(group))
        && (replica == null || !ReplicaDeletions.isAfter(replica.status().membership(), group));
  }

  /**
   * Takes the next step of a move, if this host leads the group. Returns the group's record, updated with what the leader has to
   * report.
   */
  private GroupRecord lead(Metadata metadata, GroupRecord group) {
    Replica replica = replicas.get(group.getId());
    if (replica == null || !replica.isRunning() || replicas.isBusy(group.getId())) {
      return group;
    }
    NodeStatus status = replica.status();
    if (!status.isLeader()) {
      return group;
    }
    RaftNode<?> node = replica.node().orElseThrow();
    GroupMove move = new GroupMove(metadata, group, status);
    GroupRecord report = move.report();
    if (group.getId() != Metadata.GROUP
        && (move.hasArrived() || report.getEpoch() > group.getEpoch())) {
      report = Proofs.withLeadersLog(report, History.of(node.logEnd()));
    }
    if (report.equals(group)
        && !moves.containsKey(group.getId())
        && !archives.delaysMove(metadata, group)) {
      move.nextChange()
          .filter(next ->
              server
                  .checks()
                  .of(group.getId())
                  .map(check -> check.allows(next, this::wake))
                  .orElse(true))
          .ifPresentOrElse(
              next ->
                  moves.put(
                      group.getId(), node.changeMembership(next).thenAccept(this::wakeIfCommitted)),
              () -> maybeHandOver(move, node));
    }
    return report;
  }

  /**
   * Transfers the leadership at once if a pinned leader or a drain requires it. Repeats that after a pause, because the
   * priorities don't move a leadership that another transfer has just pinned.
   */
  private void maybeHandOver(GroupMove move, RaftNode<?> node) {
    GroupRecord group = move.group();
    if (move.mustHandOver()
        && !Objects.equals(
            handOvers.put(group.getId(), group.getGeneration()), group.getGeneration())) {
      moves.put(group.getId(), node.transferLeadership(Set.of(NodeId.of(group.getPlaces(0)))));
      lane.schedule(
          server.settings().config().electionTimeout().multipliedBy(HAND_OVER_PAUSE_TIMEOUTS),
          () -> {
            handOvers.remove(group.getId(), group.getGeneration());
            wakeFor(group.getId());
          });
    }
  }

  /**
   * Adds this host's own record to the change: its data directory, its endpoint, and the versions for new groups. The record's
   * epoch confirms that the host has reported all its stored groups since the metadata was last recovered.
   */
  private void register(Metadata metadata, NodeStatus status, MetadataChange.Builder change) {
    HostRecord old = metadata.hosts().get(server.name());
    if (old == null
        || !replicas.machines.probeNewGroups(metadata)
        || mayReopenReleasedGroup(metadata)
        || change.getHostsCount() + change.getRemovedHostsCount() > 0) {
      return;
    }
    boolean isWitness = server.settings().isWitness();
    HostRecord own =
        old.toBuilder()
            .setDirectory(server.host().identity().directory())
            .setEndpoint(server.addresses().toRegister(old))
            .setReplaced(isReplaced(metadata))
            .setEpoch(Metadata.epochOf(status))
            .setWitness(isWitness)
            .setZone(server.settings().zone())
            .clearDeclaredGroups()
            .addAllDeclaredGroups(replicas.machines.automaticGroups(metadata))
            .build();
    if (!own.equals(old)) {
      change.addHosts(own);
    }
    replicas.machines.register(metadata, change);
  }

  /**
   * Returns whether a restart would open a deleted group whose name no longer waits for this host. A recovery of the metadata may
   * have lost that the group was undeleted, so the replica could serve beside a new group of that name.
   */
  private boolean mayReopenReleasedGroup(Metadata metadata) {
    return metadata.groups().values().stream()
        .filter(group -> group.getState() != State.LIVE)
        .filter(group -> replicas.records.isRunning(group.getId()))
        .anyMatch(group -> !group.getHoldersList().contains(server.name()));
  }

  /** Returns whether a group may still count the vote of an earlier directory of this host. */
  private boolean isReplaced(Metadata metadata) {
    HostRecord own = metadata.host(server.name());
    long directory = server.host().identity().directory();
    boolean hasChanged = own.getDirectory() != NO_DIRECTORY && own.getDirectory() != directory;
    return (hasChanged || own.getReplaced())
        && metadata.groups().values().stream()
            .filter(group -> group.getHoldersList().contains(own.getName()))
            .map(group -> replicas.get(group.getId()))
            .anyMatch(replica -> replica == null || !replica.votesWith(directory));
  }

  /** Records one stored group that a recovery of the metadata has lost, if there is any. Returns false if none is left. */
  private boolean recordForgotten(Metadata metadata, MetadataChange.Builder change) {
    if (!metadata.groups().keySet().containsAll(replicas.inTransition())) {
      return true; // Its task decides what is stored.
    }
    SortedMap<Long, String> stored = replicas.records.stored();
    stored.keySet().removeIf(metadata.groups()::containsKey);
    for (Map.Entry<Long, String> group : stored.entrySet()) {
      Replica replica = replicas.get(group.getKey());
      Membership members =
          replica == null
              ? Membership.ofVoters(List.of(server.settings().self()))
              : replica.status().membership();
      if (!members.voters().isEmpty()) {
        change.addGroups(
            GroupMove.adopt(forgotten(metadata, group.getKey(), group.getValue()), members));
        return true;
      }
      replicas.on(group.getKey(), new Delete(new Disposal.Forgotten()));
    }
    return !stored.isEmpty();
  }

  /**
   * Returns a new record for a stored group that the metadata has lost. It is recorded as deleted if another group has its name
   * by now. The group's leader reports any later epoch.
   */
  private GroupRecord forgotten(Metadata metadata, long id, String name) {
    boolean isDeleted =
        !replicas.records.isRunning(id)
            || metadata.named(name).anyMatch(other -> other.getState() == State.LIVE);
    log.warn(
        "{}: the metadata has lost the group {} (g{}); recording it again{}",
        server.name(),
        name,
        id,
        isDeleted ? " as deleted" : "");
    GroupRecord.Builder group =
        GroupRecord.newBuilder().setId(id).setName(name).setTimeline(NewGroups.firstTimeline(id));
    return isDeleted
        ? group
            .setState(State.DELETED)
            .setDisplaced(replicas.records.isRunning(id))
            .setDeletedMillis(server.runtime().currentTimeMillis())
            .build()
        : group.build();
  }
}
