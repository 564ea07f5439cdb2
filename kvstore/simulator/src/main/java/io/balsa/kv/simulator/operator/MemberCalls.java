package io.balsa.kv.simulator.operator;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.MemberUpdateRequest;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.model.NodeId;
import java.time.Duration;

/** The commands of {@code etcdctl member}. Each blocks, and returns whether it has certainly succeeded. */
final class MemberCalls {
  private final StoreRun run;
  private final SimCluster cluster;
  private final SimClient client;

  MemberCalls(StoreRun run, String name) {
    this.run = run;
    this.cluster = run.cluster();
    this.client = cluster.clients().create(name);
  }

  @CanIgnoreReturnValue
  boolean add(SimMember machine, boolean isLearner) {
    return call(
            Rpc.MEMBER_ADD,
            MemberAddRequest.newBuilder().addPeerURLs(machine.peerUrl()).setIsLearner(isLearner))
        .isOk();
  }

  @CanIgnoreReturnValue
  boolean promote(Member learner) {
    return call(Rpc.MEMBER_PROMOTE, MemberPromoteRequest.newBuilder().setID(learner.getID()))
        .isOk();
  }

  @CanIgnoreReturnValue
  boolean update(Member member, SimMember machine) {
    return call(
            Rpc.MEMBER_UPDATE,
            MemberUpdateRequest.newBuilder().setID(member.getID()).addPeerURLs(machine.peerUrl()))
        .isOk();
  }

  @CanIgnoreReturnValue
  boolean remove(Member member) {
    NodeId node = MemberList.node(member);
    if (!cluster.ledger().tryRequestRemoval(node)) {
      return false;
    }
    Reply<?> reply =
        call(Rpc.MEMBER_REMOVE, MemberRemoveRequest.newBuilder().setID(member.getID()));
    if (!reply.isOk() && !reply.isOutcomeUnknown()) {
      cluster.ledger().onRemovalRefused(node);
    }
    return reply.isOk();
  }

  void moveLeader(SimMember leader, Member target) {
    SimClient pinned = cluster.clients().create(client.name()).pin(leader);
    var _ =
        call(pinned, Rpc.MOVE_LEADER, MoveLeaderRequest.newBuilder().setTargetID(target.getID()));
  }

  /**
   * Sends each call to the next member, except while a minority is absent. The client also advances after a failure, and with
   * both steps it might call only absent members.
   */
  private Reply<?> call(Rpc rpc, Message.Builder request) {
    if (run.phase() != Phase.MAJORITY) {
      client.moveOn();
    }
    return call(client, rpc, request);
  }

  /** Makes a call with a short timeout, so that a membership change is often still in flight when the next one begins. */
  private Reply<?> call(SimClient caller, Rpc rpc, Message.Builder request) {
    Reply<?> reply =
        run.await(caller.call(rpc, request.build(), Duration.ofNanos(3 * run.electionNanos())));
    run.world().trace().note(caller.name(), reply::toString);
    if (reply.isOk()) {
      run.reach(rpc.name());
      run.onAdminChange();
    }
    return reply;
  }
}
