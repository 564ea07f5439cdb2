package io.balsa.raft.testkit.application;

import io.balsa.raft.client.ClientService;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A replica of replicated locks, whose process also uses them, and a remote client. */
final class LockReplica extends Replica<SessionResult<Bytes>> {
  private final SessionLimits limits;
  private final LockUser.Contest contest;
  private final SimProcess remoteProcess;
  private final LockUser remote;
  private @Nullable LockUser member;

  LockReplica(
      Group group, NodeId id, SessionLimits limits, LockUser.Contest contest, SimNetwork network) {
    super(group, id);
    this.limits = limits;
    this.contest = contest;
    remoteProcess = stage.world.newProcess("lock-client-of-" + id);
    remote = new LockUser(stage, remoteProcess, remoteProcess.host(), contest);
    RaftClient.Builder client =
        RaftClient.builder(new SimDialer(network, remoteProcess), id.value());
    var unused = remote.objects.connect(client.runtime(remoteProcess).connect(), group.id);
  }

  private LockUser member() {
    return Objects.requireNonNull(member);
  }

  @Override
  StateMachine<SessionResult<Bytes>> recover() {
    member = new LockUser(stage, application().process, toString(), contest);
    return member.objects;
  }

  @Override
  void start() {
    node().start();
    var unused = member().objects.connect(node(), limits);
    member().objects.serve(ClientService.on(node().transport()));
  }

  @Override
  void onClosed() {
    if (stage.phase() == Stage.Phase.ENDED) {
      remoteProcess.crash();
    }
  }

  @Override
  Calls calls() {
    return member().calls;
  }

  @Override
  void work() {
    switch (stage.random.nextInt(12)) {
      case 0 -> remoteProcess.pause(stage.random.nextLong(2 * contest.ttl().toNanos()));
      case 1, 2, 3, 4, 5 -> remoteProcess.spawn(remote::work);
      default -> member().work();
    }
  }

  @Override
  Optional<String> unsettled() {
    return member().unsettled().or(remote::unsettled);
  }
}
