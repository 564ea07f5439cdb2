package io.balsa.kv.members;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Fitness;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersRequest;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Handles requests on the peer port from processes that aren't peers: tells removed members that they were removed,
 * and returns the member list. Unless
 * the peer port requires certificates, hosts aren't authenticated, and only trusted hosts may have access to the port.
 * Thread-safe.
 */
public final class PeerPortService {
  private final MemberContext context;
  private final ClusterMembers members;

  private final MemberRemovals removals;
  private final long tokenHash;

  PeerPortService(
      MemberContext context, ClusterMembers members, MemberRemovals removals, long tokenHash) {

    this.context = context;
    this.members = members;

    this.removals = removals;
    this.tokenHash = tokenHash;
  }

  public boolean wasRemoved(NodeId node) {
    return members.list().removed().stream().anyMatch(id -> id.toNodeId().equals(node));
  }

  /**
   * Returns whether to accept an unknown node as a peer.
   *
   * <p>This member may have missed the node's addition. That includes a leader and the only voter: its disk may have been rolled
   * back, and only the node's messages can show this. The host ignores those of another Raft cluster.
   */
  public boolean admits(NodeId node) {
    return node.value().matches("[0-9a-f]{16}");
  }

  /** Handles a peer's report that this member was removed. */
  public void onRemoved(NodeId reporter) {
    removals.onReported(reporter);
  }

  /** Answers an encoded {@link MembersRequest}. The message of a failure is meant for the requester. */
  public CompletableFuture<Bytes> answer(Bytes encoded) {
    MembersRequest request;
    try {
      request = MembersRequest.parseFrom(encoded.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      return CompletableFuture.failedFuture(e);
    }
    CompletableFuture<Void> done =
        request.getLinearizable()
            ? context.router().readBarrier()
            : CompletableFuture.completedFuture(null);
    return done.handle((passed, failure) -> {
      if (failure != null) {
        throw new CompletionException(KvException.unwrap(failure).getMessage(), failure);
      }
      boolean hasCaughtUp = context.fitness().state() != Fitness.State.STARTING;
      List<Member> listed =
          hasCaughtUp || request.getLinearizable()
              ? members.list().members()
              : members.includingUncommitted();
      return Bytes.wrap(describe(listed, hasCaughtUp).toByteArray());
    });
  }

  /** Returns this member's own answer, for a caller that knows that it has caught up. */
  public MembersResponse describeCaughtUp() {
    return describe(members.list().members(), true);
  }

  private MembersResponse describe(List<Member> listed, boolean hasCaughtUp) {
    MembersResponse.Builder answer =
        MembersResponse.newBuilder()
            .setClusterId(context.clusterId())
            .setRaftClusterId(context.node().identity().cluster())
            .setDataOrigin(context.origin().raftCluster())
            .setTokenHash(tokenHash)
            .setIsDisplaced(context.fitness().state() == Fitness.State.DISPLACED)
            .addAllMembers(listed)
            .addAllRemovedIds(members.list().removed().stream().map(MemberId::value).toList());
    long revision = context.state().events().currentRevision();
    return (hasCaughtUp || revision > 1 ? answer.setRevision(revision) : answer).build();
  }
}
