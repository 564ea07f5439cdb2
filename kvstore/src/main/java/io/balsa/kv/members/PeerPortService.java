package io.balsa.kv.members;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.MemberReplace;
import io.balsa.kv.proto.members.MembersRequest;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.proto.members.Replacement;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.util.concurrent.CompletableFuture;

/**
 * Handles requests on the peer port from processes that aren't peers: tells removed members that they were removed,
 * returns the member list, and replaces members with damaged data. Unless
 * the peer port requires certificates, hosts aren't authenticated, and only trusted hosts may have access to the port.
 * Thread-safe.
 */
public final class PeerPortService implements UnknownPeerHandler {
  private final long clusterId;
  private final ClusterMembers members;
  private final RequestRouter router;
  private final CompletableFuture<NodeId> removed = new CompletableFuture<>();

  PeerPortService(MemberContext context, ClusterMembers members) {
    this.clusterId = context.clusterId();
    this.members = members;
    this.router = context.router();
  }

  /** Completes with the id of the reporting peer when a peer reports that this member was removed. */
  public CompletableFuture<NodeId> removed() {
    return removed;
  }

  @Override
  public boolean wasRemoved(NodeId node) {
    try {
      return members.wasRemoved(MemberId.of(node).value());
    } catch (IllegalArgumentException e) {
      return false; // Not a valid member id.
    }
  }

  @Override
  public void onRemoved(NodeId reporter) {
    removed.complete(reporter);
  }

  @Override
  public CompletableFuture<Bytes> answer(Bytes encoded) {
    MembersRequest request;
    try {
      request = MembersRequest.parseFrom(encoded.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (request.hasReplacement()) {
      return replace(request.getReplacement());
    }
    CompletableFuture<Void> barrier =
        request.getLinearizable() ? router.readBarrier() : CompletableFuture.completedFuture(null);
    return barrier.thenApply(passed -> list());
  }

  /** Completes when this member has applied the replacement. */
  private CompletableFuture<Bytes> replace(Replacement request) {
    if (request.getClusterId() != clusterId) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException(
              "this member belongs to cluster " + Long.toHexString(clusterId)));
    }
    KvCommand.Builder command =
        KvCommand.newBuilder()
            .setMemberReplace(
                MemberReplace.newBuilder()
                    .setOldId(request.getOldId())
                    .setNewId(request.getNewId()));
    return router
        .propose(command)
        .thenApply(
            result -> {
              CommandDone unused = CommandResults.of(result, CommandDone.class);
              return list();
            });
  }

  private Bytes list() {
    MembersResponse.Builder answer = MembersResponse.newBuilder().setClusterId(clusterId);
    if (members.isReplicated()) {
      answer.addAllMembers(members.members());
    }
    return Bytes.wrap(answer.build().toByteArray());
  }
}
