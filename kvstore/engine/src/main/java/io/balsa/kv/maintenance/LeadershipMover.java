package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.Replica;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Transfers leadership to a member that an operator has chosen, and pins it there for its term. Doesn't block. */
public final class LeadershipMover {
  private static final Logger log = LoggerFactory.getLogger(LeadershipMover.class);

  private LeadershipMover() {}

  /**
   * Returns a future that completes when the target is the leader. Fails unless this member leads and the caller has the
   * root role. As in etcd, the response has no header.
   */
  public static CompletableFuture<MoveLeaderResponse> to(
      MemberId target, MemberContext member, @Nullable Caller caller) {
    if (!member.replica().status().isLeader()) {
      return CompletableFuture.failedFuture(KvError.NOT_LEADER.exception());
    }
    // Pass a read barrier first. Even the leader may not have applied an entry that another member
    // has acknowledged, such as the one that enables authentication.
    return member
        .router()
        .commandBarrier()
        .thenRun(() -> member.requireRoot(caller))
        .thenCompose(permitted -> transfer(target, member.replica()));
  }

  private static CompletableFuture<MoveLeaderResponse> transfer(MemberId target, Replica replica) {
    NodeStatus status = replica.status();
    NodeId node = target.toNodeId();
    if (!status.isLeader()) {
      return CompletableFuture.failedFuture(KvError.NOT_LEADER.exception());
    }
    if (!status.membership().voters().contains(node)) {
      return CompletableFuture.failedFuture(KvError.BAD_LEADER_TRANSFEREE.exception());
    }
    return replica
        .transferLeadership(node)
        .handle((done, failure) -> {
          if (failure != null) {
            throw errorFor(failure);
          }
          requireNoOtherLeader(node, replica.status());
          return MoveLeaderResponse.getDefaultInstance();
        });
  }

  /** Fails if a member other than the target has won the election. */
  private static void requireNoOtherLeader(NodeId target, NodeStatus status) {
    boolean otherLeads =
        status
            .leader()
            .filter(leader -> !leader.equals(target) && !leader.equals(status.self()))
            .isPresent();
    if (otherLeads) {
      throw KvError.LEADER_TRANSFER_TIMEOUT.exception();
    }
  }

  private static RuntimeException errorFor(Throwable failure) {
    Throwable cause = KvException.unwrap(failure);
    if (cause instanceof NodeStoppedException) {
      return KvError.SERVER_STOPPED.exception();
    }
    log.warn("leadership transfer failed: {}", String.valueOf(cause));
    return KvError.LEADER_TRANSFER_TIMEOUT.exception();
  }
}
