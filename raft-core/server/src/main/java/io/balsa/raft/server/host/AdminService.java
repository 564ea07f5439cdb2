package io.balsa.raft.server.host;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;
import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;
import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.server.former.FormerReports;
import io.balsa.raft.server.locks.LockMachine;
import io.balsa.raft.server.metadata.Deletions;
import io.balsa.raft.server.metadata.HolderRelease;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.MetadataChange;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Executes the requests of {@code RaftAdmin} on a host. Thread-safe; no method blocks. */
final class AdminService {

  /**
   * A request is refused if the status report on which it is based is older than this. The administrator may have given up by
   * then, and the lost hosts may have returned.
   */
  private static final long REPORT_AGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(15);

  /** How often a report tries a linearizable read at a replica, within one election timeout. */
  private static final int READ_ATTEMPTS = 10;

  private final ServerContext server;
  private final Replicas replicas;
  private final ReplicaRepairs repairs;
  private final ReplicaRecoveries recoveries;
  private final DivergedReplicas diverged;
  private final Archives archives;
  private final HolderService holders;
  private final RaftRuntime.Lane lane;
  private final RaftRuntime.Lane timers;

  /** The deleted groups of the locks, and since when this host knows that they have stopped. Used on {@link #lane}. */
  private List<GroupRecord> formerLocks = List.of();

  private long formerLocksSeenAt;

  /** @param lane the lane of the {@link HostAgent} */
  AdminService(
      ServerContext server,
      Replicas replicas,
      ReplicaRepairs repairs,
      Archives archives,
      HolderService holders,
      RaftRuntime.Lane lane,
      RaftRuntime.Lane timers) {
    this.server = server;
    this.replicas = replicas;
    this.repairs = repairs;
    this.recoveries = new ReplicaRecoveries(server, replicas);
    this.diverged = new DivergedReplicas(server, replicas);
    this.archives = archives;
    this.holders = holders;
    this.lane = lane;
    this.timers = timers;
  }

  /** Returns a {@link HostReport} for a report, and otherwise an {@link AdminAnswer}. */
  CompletableFuture<Outcome<Bytes>> execute(AdminRequest request, boolean isAdministrator) {
    if (request.hasReport()) {
      return report(request.getReport())
          .thenApply(body -> new Outcome.Committed<>(EntryId.ZERO, body));
    } else if (request.hasListHolders() && isAdministrator) {
      return holders.list(request.getListHolders());
    }
    return CompletableFuture.completedFuture(request)
        .thenCompose(received -> isAdministrator ? dispatch(received) : refuse(Cause.NOT_PERMITTED))
        .exceptionally(failure -> answerTo(Failures.unwrap(failure)))
        .thenApply(answer -> answer.encode(request.getReadsAnswers()));
  }

  /** Only a refusal and a failed read show that nothing has happened. */
  private AdminAnswer answerTo(Throwable failure) {
    return switch (failure) {
      case RefusedException refusal -> AdminAnswer.refused(refusal.problems());
      case OutcomeUnknownException unknown -> new AdminAnswer(unknown.problems(), true, true);
      case ReadFailedException _ ->
          AdminAnswer.later(
              own(Cause.METADATA_UNAVAILABLE).withDetail(server.name() + " knows none"));
      case NodeStoppedException _ -> AdminAnswer.unconfirmed(own(Cause.HOST_STARTING));
      default ->
          new AdminAnswer(
              List.of(own(Cause.UNCONFIRMED).withDetail(describe(failure))), true, true);
    };
  }

  private static String describe(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
  }

  /** Returns a problem of this host. */
  private Problem own(Cause cause) {
    return Problem.of(cause).withHost(server.name());
  }

  private CompletableFuture<AdminAnswer> refuse(Cause cause) {
    return CompletableFuture.completedFuture(AdminAnswer.refused(List.of(own(cause))));
  }

  private static CompletableFuture<AdminAnswer> later(Problem obstacle) {
    return CompletableFuture.completedFuture(AdminAnswer.later(obstacle));
  }

  private CompletableFuture<AdminAnswer> dispatch(AdminRequest request) {
    return switch (request.getRequestCase()) {
      case BOOTSTRAP -> bootstrap();
      case ADD_HOST -> place(request, to -> to.addHost(request.getAddHost()));
      case REMOVE_HOST -> place(request, to -> to.removeHost(request.getRemoveHost()));
      case REPLACE_HOST -> place(request, to -> to.replaceHost(request.getReplaceHost()));
      case SET_DRAINED -> place(request, to -> to.setDrained(request.getSetDrained()));
      case SET_REPLICAS -> place(request, to -> to.setReplicas(request.getSetReplicas()));
      case SET_GROUP_REPLICAS ->
          place(request, to -> to.setGroupReplicas(request.getSetGroupReplicas()));
      case PIN_LEADER -> place(request, to -> to.pinLeader(request.getPinLeader()));
      case SNAPSHOT_GROUP -> place(request, to -> to.snapshot(request.getSnapshotGroup()));
      case CREATE_GROUP ->
          change(
              request,
              (metadata, change) ->
                  createGroup(
                      metadata,
                      change,
                      request.getCreateGroup(),
                      request.getResponsiveHostsList()));
      case DELETE_GROUP ->
          change(
              request,
              (metadata, change) -> deleteGroup(metadata, change, request.getDeleteGroup()));
      case UNDELETE_GROUP ->
          change(
              request,
              (metadata, change) -> undeleteGroup(metadata, change, request.getUndeleteGroup()));
      case RELEASE_NAME ->
          change(
              request,
              (metadata, change) -> releaseName(metadata, change, request.getReleaseName()));
      case DECLARE_LOST ->
          change(
              request,
              (metadata, change) ->
                  declareLost(metadata, change, request.getDeclareLost().getNamesList()));
      case RECOVER ->
          startOnReplica(
              request.getRecover(),
              replica ->
                  recoveries.recover(
                      replica.getGroup(), replica.getEpoch(), replica.getKnownEpoch()));
      case DISCARD ->
          startOnReplica(
              request.getDiscard(), replica -> recoveries.discardMetadata(replica.getEpoch()));
      case KEEP_REPLICA -> onReplica(request.getKeepReplica(), diverged::keep);
      case REPLACE_REPLICA -> onReplica(request.getReplaceReplica(), diverged::replace);
      case DELETE_FORMER_DATA ->
          onReplica(
              request.getDeleteFormerData(),
              copy -> replicas.files.superseded.delete(copy.getFormerData()));
      case REVOKE_HOLDER -> holders.revoke(request.getRevokeHolder());
      case FINALIZE_UPGRADE -> finalizeUpgrade(request.getFinalizeUpgrade());
      case REHEARSE_FINALIZATION ->
          change(
              request,
              (metadata, change) -> rehearse(metadata, change, request.getRehearseFinalization()));
      case FINALIZE_NEW_GROUPS ->
          change(
              request,
              (metadata, change) -> raise(metadata, change, request.getFinalizeNewGroups()));
      case REPORT, LIST_HOLDERS, RELAY, CONFIRM, REQUEST_NOT_SET -> refuse(Cause.HOST_TOO_OLD);
    };
  }

  private CompletableFuture<Bytes> report(boolean isComplete) {
    CompletableFuture<Boolean> tooLate = new CompletableFuture<>();
    timers.schedule(server.electionTimeouts(1), () -> tooLate.complete(false));
    Executor later =
        task -> timers.schedule(server.electionTimeouts(1).dividedBy(READ_ATTEMPTS), task);
    var reports =
        replicas.all().stream()
            .filter(replica -> isComplete || replica.id().value() == Metadata.GROUP)
            .map(replica -> replica.report(tooLate, later))
            .toList();
    return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          HostIdentity identity = server.host().identity();
          HostReport.Builder report =
              HostReport.newBuilder()
                  .setName(server.name())
                  .setRelays(true)
                  .setCluster(identity.cluster())
                  .setDirectory(identity.directory())
                  .setNanos(server.runtime().nanoTime())
                  .setRefillsEmptyDirectory(server.settings().config().refillEmptyDirectory())
                  .setConfined(server.addresses().isConfined())
                  .setMetadata(server.metadataForClients().toReport());
          server
              .settings()
              .seeds()
              .forEach((id, endpoint) -> report.putSeeds(id.value(), endpoint));
          report.addAllConfiguredGroups(server.settings().automaticGroups());
          server.settings().factoryVersion().ifPresent(report::setFactoryVersion);
          if (isComplete) {
            replicas
                .files
                .superseded
                .list()
                .forEach(data -> report.addFormer(FormerReports.encode(data)));
          }
          report.putAllMachines(replicas.machines.report());
          server
              .settings()
              .wantedHosts()
              .keySet()
              .forEach(host -> report.addWantedHosts(host.value()));
          reports.forEach(replica -> report.addReplicas(replica.join()));
          replicas.forEachState((group, state) ->
              state
                  .whyClosed()
                  .ifPresent(failure ->
                      report
                          .addReplicasBuilder()
                          .setGroup(group)
                          .setFailure(failure)
                          .setFailureCause(state.causeOfFailure().name())));
          report.getReplicasBuilderList().forEach(repairs::explain);
          report.getReplicasBuilderList().forEach(diverged::explain);
          report.getReplicasBuilderList().forEach(archives::explain);
          report.getReplicasBuilderList().forEach(replicas.rehearsals::explain);
          return Protobuf.encode(report);
        });
  }

  private CompletableFuture<AdminAnswer> bootstrap() {
    ServerSettings settings = server.settings();
    Set<NodeId> first =
        (settings.wantedHosts().isEmpty() ? settings.seeds() : settings.wantedHosts()).keySet();
    if (server.host().identity().cluster() != NO_CLUSTER) {
      return CompletableFuture.completedFuture(AdminAnswer.DONE);
    } else if (!first.contains(settings.self())) {
      return later(
          own(Cause.INVALID_REQUEST)
              .withDetail(server.name() + " isn't one of the first hosts " + first));
    }
    CompletableFuture<AdminAnswer> result =
        server.host().bootstrap(first).cluster().thenApply(cluster -> AdminAnswer.DONE);
    Problem waits =
        Problem.of(Cause.BOOTSTRAP_WAITS).withHosts(first.stream().map(NodeId::value).toList());
    timers.schedule(
        server.electionTimeouts(2), () -> result.complete(AdminAnswer.unconfirmed(waits)));
    return result;
  }

  private CompletableFuture<AdminAnswer> finalizeUpgrade(AdminRequest.Finalize request) {
    RaftNode<?> node =
        Optional.ofNullable(replicas.get(request.getGroup())).flatMap(Replica::node).orElse(null);
    if (node == null) {
      return later(Obstacles.inProgress(server.name() + " has no replica with data"));
    }
    return node.finalizeUpgrade()
        .thenApply(outcome ->
            node.status().committedMembership().version() >= request.getVersion()
                ? AdminAnswer.DONE
                : AdminAnswer.unconfirmed(
                    own(Cause.UNCONFIRMED)
                        .withDetail("the finalization isn't confirmed: " + outcome)));
  }

  /**
   * Records in the metadata which host must rehearse the finalization of each group. The requests go through the metadata,
   * because only one host may accept the administrator's calls.
   */
  private static List<Problem> rehearse(
      Metadata metadata, MetadataChange.Builder change, AdminRequest.Rehearse request) {
    for (GroupRecord group : metadata.live()) {
      String host = request.getHostsByGroupMap().get(group.getId());
      if (host != null) {
        var rehearsal =
            GroupRecord.RehearsalRequest.newBuilder()
                .setHost(host)
                .setVersion(metadata.version() + 1);
        change.addGroups(group.toBuilder().setRehearsal(rehearsal));
      }
    }
    return NO_OBSTACLE;
  }

  private static List<Problem> raise(
      Metadata metadata, MetadataChange.Builder change, AdminRequest.FirstVersions versions) {
    if (versions.hasFactoryVersion()) {
      change.setFactoryVersion(
          Math.max(versions.getFactoryVersion(), metadata.factoryVersion().orElse(0)));
    }
    versions
        .getDeclaredVersionsMap()
        .forEach((name, version) ->
            change.putDeclaredVersions(
                name, Math.max(version, metadata.declaredVersions().getOrDefault(name, 0))));
    return NO_OBSTACLE;
  }

  /** Decides an administrator's request: adds the changed records to a metadata change, or returns the reason to try again later. */
  private interface Decision {
    List<Problem> decide(Metadata metadata, MetadataChange.Builder change);
  }

  /** Decides on the current metadata, and commits the change unless the metadata has changed meanwhile. */
  private CompletableFuture<AdminAnswer> change(AdminRequest request, Decision decision) {
    RaftNode<Boolean> node = replicas.metadataNode().orElse(null);
    if (node == null) {
      return later(own(Cause.HOST_NOT_JOINED));
    }
    return node.readBarrier()
        .thenComposeAsync(
            index -> {
              Metadata metadata = server.metadata().state();
              if (metadata.isBlank() || metadata.administered() > request.getVersion()) {
                return later(
                    metadata.isBlank()
                        ? Problem.of(Cause.CLUSTER_STARTING)
                        : Obstacles.inProgress("another request has come first"));
              }
              MetadataChange.Builder change =
                  metadata.change().setAdministered(metadata.version() + 1);
              List<Problem> obstacles = decideOrRefuse(decision, metadata, change);
              // Commits even an empty change if there is no obstacle. It keeps earlier requests
              // with unknown outcomes from taking effect later.
              return Metadata.isEmpty(change) && !obstacles.isEmpty()
                  ? CompletableFuture.completedFuture(new AdminAnswer(obstacles, false, false))
                  : commit(node, change);
            },
            lane);
  }

  /** A decision only fills in the change, so nothing has happened if it fails. */
  private static List<Problem> decideOrRefuse(
      Decision decision, Metadata metadata, MetadataChange.Builder change) {
    try {
      return decision.decide(metadata, change);
    } catch (RefusedException | NodeStoppedException e) {
      throw e;
    } catch (IllegalArgumentException | IllegalStateException e) {
      throw Obstacles.invalid(describe(e));
    } catch (RuntimeException e) {
      throw new RefusedException(Problem.of(Cause.OTHER).withDetail(describe(e)));
    }
  }

  private CompletableFuture<AdminAnswer> commit(
      RaftNode<Boolean> node, MetadataChange.Builder change) {
    int groups = change.getGroupsCount();
    Metadata.truncate(change, server.settings().config().commandBytesMax());
    int remaining = groups - change.getGroupsCount();
    AdminAnswer rest =
        remaining == 0
            ? AdminAnswer.DONE
            : AdminAnswer.unconfirmed(Obstacles.inProgress(remaining + " groups remain"));
    Problem unconfirmed =
        own(Cause.UNCONFIRMED).withDetail("the metadata group hasn't confirmed the change");
    return node.propose(Protobuf.encode(change))
        .thenApply(outcome ->
            switch (outcome) {
              case Outcome.Committed<Boolean> done when done.result() -> rest;
              case Outcome.Unknown<Boolean> _ -> AdminAnswer.unconfirmed(unconfirmed);
              default ->
                  AdminAnswer.later(
                      Obstacles.inProgress("the metadata group hasn't accepted the change"));
            });
  }

  private CompletableFuture<AdminAnswer> place(
      AdminRequest request, Consumer<PlacementRequests> decision) {
    return change(
        request,
        (metadata, change) -> {
          decision.accept(new PlacementRequests(server, metadata, change));
          return NO_OBSTACLE;
        });
  }

  private List<Problem> createGroup(
      Metadata metadata,
      MetadataChange.Builder change,
      AdminRequest.Create request,
      List<String> responsive) {
    String name = GroupNames.check(request.getName());
    OptionalInt version =
        metadata.firstVersion(name, server.settings().machines().containsKey(name));
    boolean exists = metadata.named(name).anyMatch(group -> group.getState() == State.LIVE);
    if (metadata.groups().containsKey(request.getId()) || (exists && !request.hasRestoreMillis())) {
      return NO_OBSTACLE;

    } else if (!server.settings().hasMachine(name)) {
      return List.of(own(Cause.NO_MACHINE).withGroup(name));
    } else if (version.isEmpty()) {
      return List.of(Obstacles.inProgress("no host has registered its state machine yet"));
    } else if (!request.getImporter().isEmpty()
        && metadata.host(request.getImporter()).getDirectory() == NO_DIRECTORY) {
      return List.of(Problem.of(Cause.HOST_NOT_JOINED).withHost(request.getImporter()));
    }
    NewGroups groups = newGroups(metadata, responsive);
    if (request.hasRestoreMillis()) {
      int finalized =
          replicas.metadataNode().orElseThrow().status().committedMembership().version();
      return new RestoreRequest(archives, metadata, groups, request, responsive, finalized >= 1)
          .decide(change, version.getAsInt());
    }
    archives.requireEmpty(name);
    GroupRecord.Builder draft =
        GroupRecord.newBuilder()
            .setId(request.getId())
            .setName(name)
            .setImporter(request.getImporter());
    return groups
        .obstacle(name)
        .or(() -> name.equals(GroupNames.LOCKS) ? formerHolds(metadata) : Optional.empty())
        .map(List::of)
        .orElseGet(() -> {
          groups.create(draft.build(), version.getAsInt()).ifPresent(change::addGroups);
          return List.of(Obstacles.inProgress("too few hosts have joined"));
        });
  }

  /**
   * Returns a reason to delay a new group for the locks while a process may still rely on a lock of the deleted group. The new,
   * empty group would grant that lock again.
   */
  private Optional<Problem> formerHolds(Metadata metadata) {
    List<GroupRecord> former = metadata.named(GroupNames.LOCKS).toList();
    long now = server.runtime().nanoTime();
    if (!former.equals(formerLocks)) {
      formerLocks = former;
      formerLocksSeenAt = now;
    }
    return former.isEmpty() || now - formerLocksSeenAt >= LockMachine.TRUST_MAX.toNanos()
        ? Optional.empty()
        : Optional.of(
            Obstacles.inProgress(
                "it waits for a minute, until the holds of the deleted locks have ended"));
  }

  private NewGroups newGroups(Metadata metadata, List<String> responsive) {
    NodeStatus status = replicas.metadataNode().orElseThrow().status();
    return new NewGroups(
        metadata, Metadata.epochOf(status), new Placement(metadata, responsive::contains));
  }

  private List<Problem> deleteGroup(Metadata metadata, MetadataChange.Builder change, long id) {
    GroupRecord group = metadata.groups().get(id);
    if (id == Metadata.GROUP) {
      throw Obstacles.invalid("the metadata group can't be deleted");
    } else if (group != null && group.getState() == State.LIVE) {
      change.addGroups(
          new Deletions(metadata).deleted(group, server.runtime().currentTimeMillis()));
    }
    // Also cancels a restore of this name, so that no group returns.
    Optional.ofNullable(group)
        .filter(asked -> asked.getState() == State.LIVE || Restores.isAttempt(asked))
        .flatMap(asked -> Restores.pending(metadata, asked.getName()))
        .map(attempt ->
            Restores.failed(attempt, Cause.RESTORE_ABANDONED, "the group was deleted").toBuilder())
        .ifPresent(failed ->
            change.addGroups(
                failed.setRestore(failed.getRestore().toBuilder().clearHasStoppedFormer())));
    return NO_OBSTACLE;
  }

  private List<Problem> undeleteGroup(Metadata metadata, MetadataChange.Builder change, long id) {
    GroupRecord group = metadata.groups().get(id);
    if (group == null || group.getState() == State.PURGED || Restores.isAttempt(group)) {
      throw Obstacles.invalid("the data of the group is gone. Restore it from an archive");
    } else if (group.getState() == State.LIVE) {
      return NO_OBSTACLE;
    } else if (group.getName().equals(GroupNames.LOCKS)
        && metadata.named(group.getName()).count() > 1) {
      throw Obstacles.invalid(
          "the locks have had another group, whose holds and tokens this one may lack. Restore or create them instead");
    } else if (metadata.named(group.getName()).anyMatch(other -> other.getState() == State.LIVE)) {
      throw Obstacles.invalid(
          "another group has the name "
              + group.getName()
              + ". Delete it first, and repeat this call with the time "
              + Instant.ofEpochMilli(group.getDeletedMillis()));
    }
    return newGroups(metadata, List.of())
        .obstacle(group)
        .map(List::of)
        .orElseGet(() -> {
          change.addGroups(new Deletions(metadata).undeleted(group));
          return NO_OBSTACLE;
        });
  }

  private static List<Problem> releaseName(
      Metadata metadata, MetadataChange.Builder change, String name) {
    if (metadata.named(name).noneMatch(group -> group.getState() != State.LIVE)) {
      throw Obstacles.invalid("no deleted group has the name " + name);
    }
    metadata
        .named(name)
        .filter(group -> group.getState() != State.LIVE && group.getUnconfirmedCount() > 0)
        .forEach(group -> change.addGroups(group.toBuilder().clearUnconfirmed()));
    return NO_OBSTACLE;
  }

  /**
   * Forgets the data directories of lost hosts, and stops waiting for them to confirm deletions. If such a host still runs, it
   * registers again.
   */
  private static List<Problem> declareLost(
      Metadata metadata, MetadataChange.Builder change, List<String> names) {
    names.stream()
        .filter(metadata.hosts()::containsKey)
        .forEach(name ->
            change.addHosts(metadata.host(name).toBuilder().clearDirectory().clearReplaced()));
    change.addAllGroups(HolderRelease.LOST.apply(metadata.groups().values(), names::contains));
    return NO_OBSTACLE;
  }

  private CompletableFuture<AdminAnswer> onReplica(
      AdminRequest.Replica replica, Consumer<AdminRequest.Replica> action) {
    return startOnReplica(
        replica,
        checked -> {
          action.accept(checked);
          return CompletableFuture.completedFuture(null);
        });
  }

  /**
   * Runs an administrator's request on a replica. An {@link IllegalStateException} of the action is a reason to repeat the
   * request; a {@link RefusedException} also says that nothing has happened.
   */
  private CompletableFuture<AdminAnswer> startOnReplica(
      AdminRequest.Replica replica,
      Function<AdminRequest.Replica, CompletableFuture<Void>> action) {
    if (!replica.getHost().equals(server.name())) {
      return later(Problem.of(Cause.OTHER_HOST_ANSWERS).withHost(replica.getHost()));
    }
    return CompletableFuture.completedFuture(replica)
        .thenComposeAsync(
            request -> {
              long age = server.runtime().nanoTime() - request.getReportedNanos();
              return age < 0 || age > REPORT_AGE_NANOS_MAX
                  ? later(Obstacles.inProgress("the request has come too late"))
                  : action.apply(request).thenApply(done -> AdminAnswer.DONE);
            },
            lane)
        .exceptionally(failure ->
            switch (Failures.unwrap(failure)) {
              case RefusedException refusal -> new AdminAnswer(refusal.problems(), false, false);
              case IllegalStateException obstacle ->
                  AdminAnswer.unconfirmed(own(Cause.UNCONFIRMED).withDetail(describe(obstacle)));
              case Throwable other -> answerTo(other);
            });
  }
}
