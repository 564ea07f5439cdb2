package io.balsa.raft.server;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;
import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.admin.AdminCall;
import io.balsa.raft.server.admin.ClusterView;
import io.balsa.raft.server.admin.Finalization;
import io.balsa.raft.server.admin.FormerDataDeletion;
import io.balsa.raft.server.admin.GroupRepair;
import io.balsa.raft.server.admin.Holders;
import io.balsa.raft.server.admin.Recovery;
import io.balsa.raft.server.admin.RestoreCall;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.metadata.Restores;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostRecord;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the hosts and groups of a cluster. Thread-safe. A remote client needs {@link RaftServer.Builder#allowAdministration},
 * except for {@link #status} and {@link #awaitReady}.
 *
 * <p>A change returns once the metadata group has recorded it. The cluster then carries it out by itself, also after any crash.
 * {@link #awaitReady} waits for the result.
 *
 * <p>All methods block, and can be repeated. A call that fails throws a {@link RefusedException} if it had no effect,
 * and otherwise an {@link OutcomeUnknownException}. Both carry the {@linkplain Problem problems} that have stopped it.
 */
public final class RaftAdmin {
  private static final Logger log = LoggerFactory.getLogger(RaftAdmin.class);

  private final ClusterClient client;
  private final RaftRuntime runtime;

  RaftAdmin(ClusterClient client) {
    this.client = client;
    this.runtime = client.runtime();
  }

  private void execute(AdminRequest.Builder request) {
    AdminCall.run(client, call -> call.execute(request));
  }

  private Metadata current() {
    return AdminCall.get(client, AdminCall::current);
  }

  /**
   * Makes a new cluster of the hosts in a server's seeds, which must all run. Call this method once, as a step of the
   * installation, and <b>not at each start</b>: if these hosts lost their disks, they would become a second, empty cluster. Has no
   * effect if a host that answers, or this client, already belongs to a cluster.
   */
  public void bootstrap() {
    AdminCall.run(client, call -> call.repeat(() -> bootstrapOnce(call)));
  }

  private List<Problem> bootstrapOnce(AdminCall call) {
    ClusterView view = call.observe(false);
    if (!view.reports().isEmpty()) {
      return NO_OBSTACLE;
    }
    long cluster = client.hosts().cluster();
    return cluster == NO_CLUSTER
        ? call.sendToAny(view, client.hosts().known(), AdminRequest.newBuilder().setBootstrap(true))
        : List.of(Problem.of(Cause.CLUSTER_GONE).withDetail(HostIdentity.format(cluster)));
  }

  /** Returns the state of the cluster, even without a leader. Costs a linearizable read on each replica. */
  public ClusterStatus status() {
    return new ClusterStatus(AdminCall.get(client, call -> call.observe(true)));
  }

  /** Waits until the cluster {@linkplain ClusterStatus#isReady is ready}, for example between two restarts. Logs its progress. */
  public void awaitReady(Duration timeout) {
    AdminCall.run(client, call -> call.repeat(timeout, () -> status().obstacles()));
  }

  /** Adds a host with an empty directory, which then receives its share of the replicas. For a known host, sets its endpoint; one that keeps its directory needs only {@link RaftServer.Builder#movedFrom}. */
  public void addHost(String name, String endpoint) {
    execute(
        AdminRequest.newBuilder()
            .setAddHost(HostRecord.newBuilder().setName(name).setEndpoint(endpoint)));
  }

  /** Moves the replicas of a host, which may be down, to the others, and then removes it. Stop it once the cluster is ready. */
  public void removeHost(String name) {
    if (!current().hosts().containsKey(name)) {
      throw new RefusedException(Problem.of(Cause.NO_SUCH_HOST).withHost(name));
    }
    execute(AdminRequest.newBuilder().setRemoveHost(name));
  }

  /**
   * Removes a host and adds another in one step, which may take over its endpoint. The new one needs an empty directory, and
   * gets the data from the other replicas.
   */
  public void replaceHost(String former, String name, String endpoint) {
    execute(
        AdminRequest.newBuilder()
            .setReplaceHost(
                AdminRequest.Replace.newBuilder()
                    .setFormer(former)
                    .setHost(HostRecord.newBuilder().setName(name).setEndpoint(endpoint))));
  }

  /**
   * Moves all leaderships away from a host, also pinned ones, until {@link #undrain}. It keeps its replicas, and leads a group
   * only while no other voter can. To move the replicas too, use {@link #removeHost}.
   */
  public void drain(String host) {
    setDrained(host, true);
  }

  /** Lets a drained host lead its share of the groups again. */
  public void undrain(String host) {
    setDrained(host, false);
  }

  private void setDrained(String host, boolean isDrained) {
    execute(
        AdminRequest.newBuilder()
            .setSetDrained(HostRecord.newBuilder().setName(host).setDrained(isDrained)));
  }

  /**
   * Makes one of a group's {@linkplain ClusterStatus.Group#places assigned hosts} its leader, and pins it until {@link
   * #unpinLeader}, or until the host is removed. While the host is down, stalled or drained, another voter leads, and hands the
   * group back afterwards.
   */
  public void transferLeadership(String group, String host) {
    pinLeader(group, NodeId.of(host).value());
  }

  /** Lets the cluster choose the leader of a group again. */
  public void unpinLeader(String group) {
    pinLeader(group, "");
  }

  private void pinLeader(String group, String host) {
    execute(
        AdminRequest.newBuilder()
            .setPinLeader(GroupRecord.newBuilder().setName(group).setPinnedLeader(host)));
  }

  /**
   * Lets each replica of a group {@linkplain io.balsa.raft.RaftNode#takeSnapshot take a snapshot} with all commands that were
   * acknowledged before this call, and waits until all are durable. If one replica fails or is silent, the call throws an
   * exception, but the others take theirs.
   */
  public void snapshot(String group) {
    AdminCall.run(
        client,
        call -> {
          call.execute(AdminRequest.newBuilder().setSnapshotGroup(group));
          call.repeat(() -> missingSnapshots(call.current().requireLive(group)));
        });
  }

  private static List<Problem> missingSnapshots(GroupRecord group) {
    GroupRecord.SnapshotRequest request = group.getSnapshot();
    if (!group.hasSnapshot() || !request.getFailure().isEmpty()) {
      throw new OutcomeUnknownException(
          Problem.of(Cause.SNAPSHOT_FAILED)
              .withGroup(group.getName())
              .withDetail(group.hasSnapshot() ? request.getFailure() : "the group was replaced"));
    }
    return request.getHostsCount() == 0
        ? NO_OBSTACLE
        : List.of(
            Obstacles.inProgress(request.getHostsList() + " haven't finished their snapshots")
                .withHosts(request.getHostsList())
                .withGroup(group.getName()));
  }

  /**
   * Returns the holders of the locks, permits and leaderships whose names begin with the prefix, ordered by name and token. The
   * read is linearizable, but tens of thousands of holders need several reads.
   */
  public List<LockHolder> locks(String prefix) {
    return holders(GroupNames.LOCKS, prefix).map(LockHolder::of).toList();
  }

  /**
   * Ends the hold with this fencing token by force. It never hits a later holder. Returns once the group has recorded that.
   *
   * <p>At its next renewal, the holder learns of it by {@link LockHold#lost}, and keeps its other locks. The next holder then gets a
   * higher token. If the holder doesn't respond, its lease expires with all its locks, after its TTL or a minute, whichever is shorter.
   *
   * @throws RefusedException with {@link Cause#NO_SUCH_HOLDER} if the hold has already ended
   */
  public void revokeLock(String name, long token) {
    AdminCall.run(client, call -> new Holders(client, call, GroupNames.LOCKS).revoke(name, token));
  }

  /** Returns the {@link JobLeases} of a group, ordered by job. In the Spring Boot starter, the group is {@code job-leases}. */
  public List<JobLeaseHolder> jobLeases(String group) {
    return holders(group, "").map(JobLeaseHolder::of).toList();
  }

  /**
   * Ends the job lease with this {@linkplain JobLeaseHolder#id id} at once. It never hits a later holder. <b>Make sure that the job
   * no longer runs</b>, because its holder notices only when it extends or releases the lease.
   *
   * @throws RefusedException with {@link Cause#NO_SUCH_HOLDER} if the lease has already ended
   */
  public void revokeJobLease(String group, String job, long id) {
    AdminCall.run(client, call -> new Holders(client, call, group).revoke(job, id));
  }

  private Stream<Holder> holders(String group, String prefix) {
    return AdminCall.get(client, call -> new Holders(client, call, group).list(prefix)).stream();
  }

  /** Sets the number of voters in each group, from 1 to 9. While there are fewer hosts, each host has a replica. */
  public void setReplicas(int count) {
    execute(AdminRequest.newBuilder().setSetReplicas(Metadata.checkReplicas(count)));
  }

  /** Gives one group its own number of voters, from 1 to 9. With 0, it has that of the cluster again. */
  public void setReplicas(String group, int count) {
    execute(
        AdminRequest.newBuilder()
            .setSetGroupReplicas(
                GroupRecord.newBuilder()
                    .setName(group)
                    .setReplicas(count == 0 ? 0 : Metadata.checkReplicas(count))));
  }

  /**
   * Reserves an unused group name for an import by the host {@code importer}. Returns the group's record once that host's copy of
   * the metadata contains it.
   */
  GroupRecord reserve(String name, String importer, LongPredicate importerKnows) {
    return AdminCall.get(
        client,
        call -> {
          call.execute(
              AdminRequest.newBuilder().setCreateGroup(create(name).setImporter(importer)));
          Metadata metadata = call.current();
          call.repeat(() ->
              importerKnows.test(metadata.version())
                  ? NO_OBSTACLE
                  : List.of(Problem.of(Cause.HOST_BEHIND).withHost(importer)));
          return metadata.requireLive(name);
        });
  }

  /** Creates an empty group, unless it exists. The servers need a state machine for it; see {@link RaftServer.Builder#groups}. */
  public void createGroup(String name) {
    execute(AdminRequest.newBuilder().setCreateGroup(create(name)));
  }

  /**
   * Brings a group back from its archive, and returns when it serves. It may have only one copy until the cluster is ready. The
   * client's timeout doesn't run while a host reads the archive. {@link #deleteGroup} cancels a restore.
   *
   * <p>If the group exists, and the restore isn't {@linkplain Restore#replacing replacing} it, the call only checks that the archive
   * contains the moment and that the group's hosts answer, and is then refused.
   *
   * @throws RefusedException also if the archive is damaged, or lacks commands up to the moment. A former group then serves as before
   * @throws OutcomeUnknownException if the restore may still finish. A repeated call waits for it while it is pending, and
   *     otherwise is a new restore
   */
  public Restore.Result restoreGroup(String name, Restore restore) {
    long millis =
        restore.moment.isAfter(Instant.ofEpochMilli(Long.MAX_VALUE))
            ? Restores.ALL_COMMANDS
            : restore.moment.toEpochMilli();
    AdminRequest.Create.Builder request =
        create(name)
            .setRestoreMillis(millis)
            .setRestoreTimeline(restore.timeline)
            .setAcceptsLoss(restore.acceptsLoss);
    GroupRecord group = RestoreCall.run(client, request, restore.replaces);
    Restore.Result result =
        new Restore.Result(
            group.getRestore().getIsComplete(),
            group.hasRestore()
                ? Optional.of(Instant.ofEpochMilli(group.getRestore().getMillis()))
                : Optional.empty());
    if (!result.isComplete()) {
      log.warn("{}", result.describe(name));
    }
    return result;
  }

  /** Short for {@code restoreGroup(name, Restore.to(moment))}, which never replaces a group. */
  public void restoreGroup(String name, Instant moment) {
    var _ = restoreGroup(name, Restore.to(moment));
  }

  /** Short for {@code restoreGroup(name, Restore.to(moment).fromTimeline(timeline))}. */
  public void restoreGroup(String name, Instant moment, String timeline) {
    var _ = restoreGroup(name, Restore.to(moment).fromTimeline(timeline));
  }

  private AdminRequest.Create.Builder create(String name) {
    return AdminRequest.Create.newBuilder()
        .setName(GroupNames.check(name))
        .setId(NewGroups.newId(runtime));
  }

  /**
   * Raises the version of each group to that of its state machines. <b>Afterwards, no host can return to older code</b>, and a host
   * that wasn't upgraded can't take further replicas. Begins only when the cluster is ready, the replicas of each group have the
   * same version, and so have the {@linkplain RaftServer.Builder#groups factories} of all hosts. Groups that are created or
   * imported afterwards begin with the new version.
   *
   * <p>First, each replica {@linkplain io.balsa.raft.spi.StateMachine#rehearseFinalization rehearses} the finalization.
   * If one fails, the call throws a {@link RefusedException}, and the hosts can still go back.
   *
   * <p>Skips a {@linkplain ClusterStatus.Health#FAILED failed} group of a ready cluster. Repeat the call when this group serves again.
   */
  public void finalizeUpgrade() {
    AdminCall.run(
        client,
        call -> {
          Finalization finalization = new Finalization(client, call);
          call.repeat(() -> finalization.advance(call.observe(true)));
        });
  }

  /**
   * Replaces the {@linkplain RaftServer.Builder#compareReplicas diverged} replicas of a group with copies of the state that it serves,
   * one at a time. Correct the code first. Returns when all replicas that answer agree. The former files are kept for the retention.
   *
   * <p>If all replicas have diverged alike, the group accepts their state. <b>Acknowledged commands then have other effects.</b>
   */
  public void repairGroup(String name) {
    repairGroup(name, "");
  }

  /**
   * Like {@link #repairGroup(String)}, but the group first adopts the state of this host's replica. <b>If this replica has diverged,
   * acknowledged commands may have other effects afterwards.</b>
   */
  public void repairGroup(String name, String keptHost) {
    AdminCall.run(client, call -> call.repeat(new GroupRepair(call, name, keptHost)::advance));
  }

  /**
   * Deletes a copy in {@link ClusterStatus.Host#formerData} for good. <b>It may be the only copy of some commands</b>, so first read
   * it with {@link FormerReplica}.
   */
  public void deleteFormerData(String host, String name) {
    AdminCall.run(client, call -> call.repeat(new FormerDataDeletion(call, host, name)::advance));
  }

  /**
   * Stops a group, after it has uploaded its last commands to the archive, and cancels its restore. The data is kept for the
   * {@linkplain RaftServer.Builder#retention retention}, and for as long as a restore or an import hasn't succeeded it.
   */
  public void deleteGroup(String name) {
    AdminCall.run(
        client,
        call -> {
          Metadata metadata = call.current();
          Optional<GroupRecord> restore = Restores.pending(metadata, name);
          if (restore.isPresent()) {
            call.execute(AdminRequest.newBuilder().setDeleteGroup(restore.get().getId()));
            metadata = call.current();
          } else if (metadata.groups().values().stream()
              .noneMatch(any -> any.getName().equals(name))) {
            throw new RefusedException(Problem.of(Cause.NO_SUCH_GROUP).withGroup(name));
          }
          metadata
              .named(name)
              .filter(group -> group.getState() == State.LIVE)
              .forEach(
                  group -> call.execute(AdminRequest.newBuilder().setDeleteGroup(group.getId())));
        });
  }

  /** Starts the last deleted group with this name again, if its data is still kept. */
  public void undeleteGroup(String name) {
    GroupRecord last =
        Collections.max(known(name), Comparator.comparing(GroupRecord::getDeletedMillis));
    execute(AdminRequest.newBuilder().setUndeleteGroup(last.getId()));
  }

  /** Like {@link #undeleteGroup(String)}, for the first group with this name that was deleted at or after this moment. */
  public void undeleteGroup(String name, Instant moment) {
    GroupRecord first =
        known(name).stream()
            .filter(group -> !Instant.ofEpochMilli(group.getDeletedMillis()).isBefore(moment))
            .min(Comparator.comparing(GroupRecord::getDeletedMillis))
            .orElseThrow(() -> Obstacles.invalid(name + " wasn't deleted since then"));
    execute(AdminRequest.newBuilder().setUndeleteGroup(first.getId()));
  }

  /**
   * Lets another group take the name of a deleted one, although a host was removed or emptied before it had stopped its replica.
   * The call that needs the name lists these hosts. <b>Make sure that their former directories never run again</b>: they could
   * serve the deleted group beside the new one, and its commands would be lost.
   */
  public void releaseName(String name) {
    execute(AdminRequest.newBuilder().setReleaseName(name));
  }

  private List<GroupRecord> known(String name) {
    List<GroupRecord> groups = current().named(name).toList();
    if (groups.isEmpty()) {
      throw new RefusedException(Problem.of(Cause.NO_SUCH_GROUP).withGroup(name));
    }
    return groups;
  }

  /**
   * Recovers all groups that have lost their majority for good, including the metadata group. In each, the newest replica becomes
   * the only voter, and the others are filled again. <b>Commands that this replica hasn't received are lost.</b> A group whose
   * replicas still hear a leader doesn't change.
   *
   * <p>The lost hosts remain assigned to their groups. Start them with empty directories, or replace them with {@link #addHost}
   * and {@link #removeHost}. If a majority of them runs with its old data, it accepts commands until it reaches a recovered
   * replica, and these commands are lost.
   *
   * @param lost all hosts that don't answer, or have lost their data. If the newest replica has diverged and an older one
   *     hasn't, also the host of the one to give up
   * @return the names of the recovered groups
   */
  public SortedSet<String> recover(Collection<String> lost) {
    SortedSet<String> recovered = new TreeSet<>();
    AdminCall.run(
        client,
        call -> {
          call.repeat(() ->
              recoverOnce(call, new Recovery(call.observe(true), Set.copyOf(lost)), recovered));
          call.execute(
              AdminRequest.newBuilder()
                  .setDeclareLost(AdminRequest.Names.newBuilder().addAllNames(lost)));
        });
    return recovered;
  }

  /** Takes one step of the recovery. The metadata group is recovered first, because it lists the other groups. */
  private List<Problem> recoverOnce(AdminCall call, Recovery recovery, Set<String> recovered) {
    List<Problem> obstacles =
        recovery
            .unexcusedSilence()
            .map(List::of)
            .orElseGet(
                () -> recoverGroup(call, recovery, Metadata.GROUP, Metadata.NAME, recovered));
    if (!obstacles.isEmpty()) {
      return obstacles;
    }
    Metadata metadata = recovery.view().metadata();
    long epoch =
        recovery.view().copies(Metadata.GROUP).stream()
            .mapToLong(copy -> copy.report().getEpoch())
            .max()
            .orElse(0);
    Stream<Problem> unreported =
        metadata.hosts().values().stream()
            .filter(host -> !recovery.lost().contains(host.getName()) && host.getEpoch() < epoch)
            .map(host -> Problem.of(Cause.GROUPS_UNREPORTED).withHost(host.getName()));
    Stream<Problem> groups =
        metadata.live().stream()
            .filter(group -> group.getId() != Metadata.GROUP)
            .flatMap(group ->
                recoverGroup(call, recovery, group.getId(), group.getName(), recovered).stream());
    return Stream.concat(unreported, groups).distinct().toList();
  }

  private List<Problem> recoverGroup(
      AdminCall call, Recovery recovery, long id, String name, Set<String> recovered) {
    return switch (recovery.next(id, name)) {
      case Recovery.Done _ -> NO_OBSTACLE;
      case Recovery.Wait wait -> List.of(wait.reason());
      case Recovery.Send send -> {
        List<Problem> obstacles = call.send(recovery.view(), send.host(), send.request());
        if (obstacles.isEmpty() && send.request().hasRecover()) {
          log.warn("{} is now the only voter of {}", send.host(), name);
          recovered.add(name);
        }
        yield obstacles.isEmpty()
            ? List.of(Obstacles.inProgress(name + " has no leader yet").withGroup(name))
            : obstacles;
      }
    };
  }
}
