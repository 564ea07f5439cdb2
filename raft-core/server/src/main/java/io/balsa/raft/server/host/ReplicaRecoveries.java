package io.balsa.raft.server.host;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.NewGroups;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes an administrator's steps after the loss of a majority. Used on the lane of the {@link HostAgent}. */
record ReplicaRecoveries(ServerContext server, Replicas replicas) {
  private static final Logger log = LoggerFactory.getLogger(ReplicaRecoveries.class);

  /** A replica that has heard no leader for this many election timeouts can be recovered. */
  private static final int LEADERLESS_ELECTIONS = 3;

  /**
   * Makes a replica the only voter of its group. The group gets a new archive timeline, and an epoch (range of terms) above both
   * the replica's own and the highest known one. The future completes on the lane.
   */
  CompletableFuture<Void> recover(long group, long epoch, long knownEpoch) {
    Replica replica = requireLeaderless(group, epoch);
    String name = replicas.records.nameOf(group);
    String timeline = "g" + NewGroups.newId(server.runtime());
    Function<Membership, Membership.Data> data =
        old ->
            GroupTags.data(
                GroupTags.branch(GroupTags.of(old), timeline, replica.status().lastIndex()));
    Consumer<StateMachine<?>> recovery =
        machine -> {
          requireNoRecentLeader(replica); // It may have heard one while it was stopping.
          log.warn(
              "{}: becoming the only voter of {}, as an administrator has requested",
              server.name(),
              name);
          Optional<EntryId> applied =
              machine instanceof DurableStateMachine<?> durable
                  ? Optional.of(durable.lastApplied())
                  : Optional.empty();
          server
              .host()
              .useStores(
                  replica.id(),
                  (store, snapshots) ->
                      OfflineLog.makeOnlyVoter(
                          store,
                          snapshots,
                          replica.id(),
                          server.settings().self(),
                          applied,
                          data,
                          knownEpoch));
        };
    return rewrite(replica, name, () -> replicas.loader.withMachine(group, name, recovery));
  }

  /** Sets this host's replica of the metadata group aside, so that a blank one can join a recovered group. */
  CompletableFuture<Void> discardMetadata(long epoch) {
    Replica replica = requireLeaderless(Metadata.GROUP, epoch);
    return rewrite(
        replica,
        Metadata.NAME,
        () -> {
          requireNoRecentLeader(replica);
          replicas.deletions.discardMetadata();
        });
  }

  /** Closes, changes and reopens a replica. If it is found damaged or outvoted before it has stopped, it is left to the repair. */
  private CompletableFuture<Void> rewrite(Replica replica, String name, Runnable change) {
    long group = replica.id().value();
    CompletableFuture<Void> changed = new CompletableFuture<>();
    replicas.on(group, new ReplicaEvent.Recover(() -> Replicas.runInto(change, changed)));
    return CompletableFuture.runAsync(() -> {}, replicas.whenIdle(group))
        .thenCompose(_ ->
            changed.isDone()
                ? changed
                : CompletableFuture.failedFuture(failedMeanwhile(replica, name)));
  }

  private IllegalStateException failedMeanwhile(Replica replica, String name) {
    return new IllegalStateException(
        "the replica of %s on %s wasn't recovered, because it has failed meanwhile: %s"
            .formatted(name, server.name(), replica.failure().orElse("it couldn't be closed")));
  }

  private Replica requireLeaderless(long group, long epoch) {
    if (!(replicas.stateOf(group) instanceof ReplicaState.Open(Replica replica))
        || !replica.isRunning()
        || replica.isBlank()
        || replica.epoch() != epoch) {
      throw notYet(
          server.name()
              + " has no running replica of "
              + server.labels().of(group)
              + " in epoch "
              + epoch);
    }
    requireNoRecentLeader(replica);
    Optional<Stall> stall = replica.status().stall();
    if (stall.isPresent()) { // It might never stop.
      throw notYet(
          "the replica of "
              + server.labels().of(group)
              + " on "
              + server.name()
              + " is stalled: "
              + stall.get());
    }
    return replica;
  }

  private RefusedException notYet(String why) {
    return new RefusedException(Obstacles.inProgress(why).withHost(server.name()));
  }

  private void requireNoRecentLeader(Replica replica) {
    long silence = server.runtime().nanoTime() - replica.leaderSeenAt().get();
    if (replica.status().leader().isPresent()
        || silence < server.electionTimeouts(LEADERLESS_ELECTIONS).toNanos()) {
      throw notYet(
          server.name()
              + " has recently started, or heard a leader of "
              + server.labels().of(replica.id()));
    }
  }
}
