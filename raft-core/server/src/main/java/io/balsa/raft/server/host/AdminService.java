package io.balsa.raft.server.host;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;
import static io.balsa.raft.model.HostIdentity.NO_DIRECTORY;
import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.locks.LockMachine;
import io.balsa.raft.server.metadata.HolderRelease;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.GroupNames;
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
  private final DivergedReplicas diverged;
  private final Archives archives;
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
      RaftRuntime.Lane lane,
      RaftRuntime.Lane timers) {
    this.server = server;
    this.replicas = replicas;
    this.repairs = repairs;
    this.diverged = new DivergedReplicas(server, replicas);
    this.archives = archives;
    this.lane = lane;
    this.timers = timers;
  }

  /**
   * Returns a {@link HostReport} for a report. For other requests, returns no bytes if they are done, and otherwise the reason to
   * repeat them. The future fails if a request is refused.
   */
  CompletableFuture<Bytes> execute(Bytes encoded, boolean isAdministrator) {
    AdminRequest request = Protobuf.decode(AdminRequest.parser(), encoded);
    if (!request.hasReport() && !isAdministrator) {
      throw new IllegalStateException(
          server.name()
              + " doesn't allow administration by this client; see RaftServer.Builder.allowAdministration");
    }
    return switch (request.getRequestCase()) {
      case REPORT -> report(request.getReport());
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
                  replicas.recover(
                      replica.getGroup(), replica.getEpoch(), replica.getKnownEpoch()));
      case DISCARD ->
          onReplica(request.getDiscard(), replica -> replicas.discardMetadata(replica.getEpoch()));
      case KEEP_REPLICA -> onReplica(request.getKeepReplica(), diverged::keep);
      case REPLACE_REPLICA -> onReplica(request.getReplaceReplica(), diverged::replace);
      case FINALIZE_UPGRADE -> finalizeUpgrade(request.getFinalizeUpgrade());
      case REHEARSE_FINALIZATION ->
          change(
              request,
              (metadata, change) -> rehearse(metadata, change, request.getRehearseFinalization()));
      case FINALIZE_NEW_GROUPS ->
          change(
              request,
              (metadata, change) -> raise(metadata, change, request.getFinalizeNewGroups()));
      case REQUEST_NOT_SET ->
          throw new IllegalArgumentException("this host is too old for the request; upgrade it");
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
          report.putAllMachines(replicas.machines.report());
          server
              .settings()
              .wantedHosts()
              .keySet()
              .forEach(host -> report.addWantedHosts(host.value()));
          reports.forEach(replica -> report.addReplicas(replica.join()));
          replicas.failures.forEach(
              (group, failure) -> report.addReplicasBuilder().setGroup(group).setFailure(failure));
          report.getReplicasBuilderList().forEach(repairs::explain);
          report.getReplicasBuilderList().forEach(diverged::explain);
          report.getReplicasBuilderList().forEach(replicas.rehearsals::explain);
          return Protobuf.encode(report);
        });
  }

  private CompletableFuture<Bytes> bootstrap() {
    ServerSettings settings = server.settings();
    Set<NodeId> first =
        (settings.wantedHosts().isEmpty() ? settings.seeds() : settings.wantedHosts()).keySet();
    if (server.host().identity().cluster() != NO_CLUSTER) {
      return CompletableFuture.completedFuture(Bytes.EMPTY);
    } else if (!first.contains(settings.self())) {
      return CompletableFuture.completedFuture(
          Bytes.utf8("it isn't one of the first hosts " + first));
    }
    CompletableFuture<Bytes> result =
        server.host().bootstrap(first).cluster().thenApply(cluster -> Bytes.EMPTY);
    timers.schedule(
        server.electionTimeouts(2),
        () ->
            result.complete(
                Bytes.utf8(
                    "the bootstrap waits until all of " + first + " run and reach each other")));
    return result;
  }

  private CompletableFuture<Bytes> finalizeUpgrade(AdminRequest.Finalize request) {
    RaftNode<?> node =
        Optional.ofNullable(replicas.get(request.getGroup())).flatMap(Replica::node).orElse(null);
    if (node == null) {
      return CompletableFuture.completedFuture(Bytes.utf8("it has no replica with data"));
    }
    return node.finalizeUpgrade()
        .thenApply(outcome ->
            node.status().committedMembership().version() >= request.getVersion()
                ? Bytes.EMPTY
                : Bytes.utf8("the finalization isn't confirmed: " + outcome));
  }

  /**
   * Records in the metadata which host must rehearse the finalization of each group. The requests go through the metadata,
   * because only one host may accept the administrator's calls.
   */
  private static String rehearse(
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

  private static String raise(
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
    String decide(Metadata metadata, MetadataChange.Builder change);
  }

  /** Decides on the current metadata, and commits the change unless the metadata has changed meanwhile. */
  private CompletableFuture<Bytes> change(AdminRequest request, Decision decision) {
    RaftNode<Boolean> node = replicas.metadataNode().orElse(null);
    if (node == null) {
      return CompletableFuture.completedFuture(
          Bytes.utf8("it belongs to no cluster; see RaftAdmin.bootstrap"));
    }
    return node.readBarrier()
        .thenComposeAsync(
            index -> {
              Metadata metadata = server.metadata().state();
              if (metadata.isBlank() || metadata.administered() > request.getVersion()) {
                return CompletableFuture.completedFuture(
                    metadata.isBlank()
                        ? "the cluster is starting"
                        : "another request has come first");
              }
              MetadataChange.Builder change =
                  metadata.change().setAdministered(metadata.version() + 1);
              String obstacle = decision.decide(metadata, change);
              // Commits even an empty change if there is no obstacle. It keeps earlier requests
              // with unknown outcomes from taking effect later.
              return Metadata.isEmpty(change) && !obstacle.isEmpty()
                  ? CompletableFuture.completedFuture(obstacle)
                  : commit(node, change);
            },
            lane)
        .thenApply(Bytes::utf8);
  }

  /** Proposes a change of the metadata. The future has {@code NO_OBSTACLE} on success, or the reason to repeat the request. */
  private CompletableFuture<String> commit(RaftNode<Boolean> node, MetadataChange.Builder change) {
    int groups = change.getGroupsCount();
    Metadata.truncate(change, server.settings().config().commandBytesMax());
    int remaining = groups - change.getGroupsCount();
    String rest = remaining == 0 ? NO_OBSTACLE : remaining + " groups remain";
    return node.propose(Protobuf.encode(change))
        .thenApply(outcome ->
            outcome instanceof Outcome.Committed<Boolean> done && done.result()
                ? rest
                : "the metadata group hasn't confirmed the change");
  }

  private CompletableFuture<Bytes> place(
      AdminRequest request, Consumer<PlacementRequests> decision) {
    return change(
        request,
        (metadata, change) -> {
          decision.accept(new PlacementRequests(server, metadata, change));
          return NO_OBSTACLE;
        });
  }

  private String createGroup(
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
      return "it has no state machine for " + name + "; see RaftServer.Builder.group";
    } else if (exists) {
      throw new IllegalStateException(adviceBeforeRestore(metadata, request, responsive));
    } else if (version.isEmpty()) {
      return "no host has registered its state machine yet";
    } else if (!request.getImporter().isEmpty()
        && metadata.host(request.getImporter()).getDirectory() == NO_DIRECTORY) {
      return request.getImporter() + " hasn't joined the cluster";
    } else if (!request.hasRestoreMillis()) {
      archives.requireEmpty(name);
    }
    GroupRecord.Builder draft =
        GroupRecord.newBuilder()
            .setId(request.getId())
            .setName(name)
            .setImporter(request.getImporter());
    if (request.hasRestoreMillis()) {
      draft
          .setRestoreMillis(request.getRestoreMillis())
          .setRestoreTimeline(archives.timeline(request));
    }
    NewGroups groups = newGroups(metadata, responsive);
    boolean isEmptyLocks = name.equals(GroupNames.LOCKS) && !request.hasRestoreMillis();
    return groups
        .obstacle(name)
        .or(() -> isEmptyLocks ? formerHolds(metadata) : Optional.empty())
        .orElseGet(() -> {
          groups.create(draft.build(), version.getAsInt()).ifPresent(change::addGroups);
          return "too few hosts have joined";
        });
  }

  /**
   * Checks a restore of a group that still exists, and returns the next step. The deletion is advised only if the restore can
   * follow it: until all hosts that may have a replica have confirmed a deletion, the group can be neither restored nor
   * undeleted.
   */
  private String adviceBeforeRestore(
      Metadata metadata, AdminRequest.Create request, List<String> responsive) {
    String name = request.getName();
    Instant restorable = archives.requireRestorable(request);
    List<String> silent =
        metadata
            .named(name)
            .flatMap(group -> group.getHoldersList().stream())
            .filter(host -> !responsive.contains(host))
            .distinct()
            .toList();
    return silent.isEmpty()
        ? "the group %s exists, and its archive has the state of %s. Delete it before you restore it"
            .formatted(name, restorable)
        : "the group %s exists. Don't delete it yet, because %s couldn't confirm that. Start these hosts, and repeat the call"
            .formatted(name, silent);
  }

  /**
   * Returns a reason to delay a new group for the locks while a process may still rely on a lock of the deleted group. The new,
   * empty group would grant that lock again.
   */
  private Optional<String> formerHolds(Metadata metadata) {
    List<GroupRecord> former = metadata.named(GroupNames.LOCKS).toList();
    long now = server.runtime().nanoTime();
    if (!former.equals(formerLocks)) {
      formerLocks = former;
      formerLocksSeenAt = now;
    }
    return former.isEmpty() || now - formerLocksSeenAt >= LockMachine.TRUST_MAX.toNanos()
        ? Optional.empty()
        : Optional.of("it waits for a minute, until the holds of the deleted locks have ended");
  }

  private NewGroups newGroups(Metadata metadata, List<String> responsive) {
    NodeStatus status = replicas.metadataNode().orElseThrow().status();
    return new NewGroups(
        metadata, Metadata.epochOf(status), new Placement(metadata, responsive::contains));
  }

  private String deleteGroup(Metadata metadata, MetadataChange.Builder change, long id) {
    GroupRecord group = metadata.groups().get(id);
    if (id == Metadata.GROUP) {
      throw new IllegalArgumentException("the metadata group can't be deleted");
    } else if (group != null && group.getState() == State.LIVE) {
      change.addGroups(
          group.toBuilder()
              .setState(State.DELETED)
              .setDeletedMillis(server.runtime().currentTimeMillis()));
    }
    return NO_OBSTACLE;
  }

  private String undeleteGroup(Metadata metadata, MetadataChange.Builder change, long id) {
    GroupRecord group = metadata.groups().get(id);
    if (group == null || group.getState() == State.PURGED) {
      throw new IllegalStateException("the data of the group is gone. Restore it from an archive");
    } else if (group.getState() == State.LIVE) {
      return NO_OBSTACLE;
    } else if (group.getName().equals(GroupNames.LOCKS)
        && metadata.named(group.getName()).count() > 1) {
      throw new IllegalStateException(
          "the locks have had another group, whose holds and tokens this one may lack. Restore or create them instead");
    } else if (metadata.named(group.getName()).anyMatch(other -> other.getState() == State.LIVE)) {
      throw new IllegalStateException(
          "another group has the name "
              + group.getName()
              + ". Delete it first, and repeat this call with the time "
              + Instant.ofEpochMilli(group.getDeletedMillis()));
    }
    return newGroups(metadata, List.of())
        .obstacle(group)
        .orElseGet(() -> {
          // Lists all hosts as possible holders of a replica, because a move may have been
          // under way at the deletion. Each host that still has a replica then opens it.
          GroupRecord live =
              group.toBuilder()
                  .setState(State.LIVE)
                  .addAllHolders(metadata.hosts().keySet())
                  .build();
          change.addGroups(Placement.withPlaces(live, group.getPlacesList()));
          return NO_OBSTACLE;
        });
  }

  private static String releaseName(Metadata metadata, MetadataChange.Builder change, String name) {
    if (metadata.named(name).noneMatch(group -> group.getState() != State.LIVE)) {
      throw new IllegalStateException("no deleted group has the name " + name);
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
  private static String declareLost(
      Metadata metadata, MetadataChange.Builder change, List<String> names) {
    names.stream()
        .filter(metadata.hosts()::containsKey)
        .forEach(name ->
            change.addHosts(metadata.host(name).toBuilder().clearDirectory().clearReplaced()));
    change.addAllGroups(HolderRelease.LOST.apply(metadata.groups().values(), names::contains));
    return NO_OBSTACLE;
  }

  private CompletableFuture<Bytes> onReplica(
      AdminRequest.Replica replica, Consumer<AdminRequest.Replica> action) {
    return startOnReplica(
        replica,
        checked -> {
          action.accept(checked);
          return CompletableFuture.completedFuture(null);
        });
  }

  /** Runs an administrator's request on a replica. An {@link IllegalStateException} of the action is a reason to repeat the request. */
  private CompletableFuture<Bytes> startOnReplica(
      AdminRequest.Replica replica,
      Function<AdminRequest.Replica, CompletableFuture<Void>> action) {
    if (!replica.getHost().equals(server.name())) {
      return CompletableFuture.completedFuture(
          Bytes.utf8("this host is " + server.name() + ", not " + replica.getHost()));
    }
    return CompletableFuture.completedFuture(replica)
        .thenComposeAsync(
            request -> {
              long age = server.runtime().nanoTime() - request.getReportedNanos();
              return age < 0 || age > REPORT_AGE_NANOS_MAX
                  ? CompletableFuture.completedFuture("the request has come too late")
                  : action.apply(request).thenApply(done -> NO_OBSTACLE);
            },
            lane)
        .exceptionallyCompose(failure ->
            Failures.unwrap(failure) instanceof IllegalStateException obstacle
                ? CompletableFuture.completedFuture(String.valueOf(obstacle.getMessage()))
                : CompletableFuture.failedFuture(failure))
        .thenApply(Bytes::utf8);
  }
}
