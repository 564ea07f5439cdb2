package io.balsa.kv.lock;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.CampaignResponse;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.election.LeaderKey;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.proto.election.ProclaimResponse;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.election.ResignResponse;
import io.balsa.kv.rpc.UnaryReply;
import io.balsa.kv.watch.WatchHub;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/**
 * The Election service of the etcd v3 API. An election is a lock whose holder is the leader. The holder's key stores a
 * value that clients can read and observe. Handlers run on gRPC's event loops and don't block.
 */
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
  private final LocalKvClient kv;
  private final WatchHub hub;

  public ElectionService(LocalKvClient kv, WatchHub hub) {
    this.kv = kv;
    this.hub = hub;
  }

  /** Unlike in etcd, a campaign fails if its key is deleted while the campaign is still waiting. */
  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
    LockQueueCall.Options options =
        new LockQueueCall.Options(
            request.getLease(), request.getValue(), true, KvError.ELECTION_NOT_LEADER);
    LockQueueCall<CampaignResponse> call =
        new LockQueueCall<>(
            new LockQueue(kv.forCaller(), request.getName()),
            hub,
            options,
            grant ->
                CampaignResponse.newBuilder()
                    .setHeader(grant.joinHeader())
                    .setLeader(
                        LeaderKey.newBuilder()
                            .setName(request.getName())
                            .setKey(grant.ticket().key())
                            .setRev(grant.ticket().createRevision())
                            .setLease(grant.lease()))
                    .build());
    UnaryReply.send(observer, call.start());
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
    UnaryReply.send(observer, LockErrors.withoutCode(proclaim(request)));
  }

  private CompletableFuture<ProclaimResponse> proclaim(ProclaimRequest request) {
    if (!request.hasLeader()) {
      return CompletableFuture.failedFuture(KvError.ELECTION_NO_LEADER_KEY.exception());
    }
    LeaderKey leader = request.getLeader();
    return queueOf(leader)
        .updateValue(ticketOf(leader), leader.getLease(), request.getValue())
        .thenApply(ElectionService::toProclaimResponse);
  }

  private static ProclaimResponse toProclaimResponse(TxnResponse response) {
    if (!response.getSucceeded()) {
      throw KvError.ELECTION_NOT_LEADER.exception();
    }
    return ProclaimResponse.newBuilder().setHeader(response.getHeader()).build();
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    LockQueue queue = new LockQueue(kv.forCaller(), request.getName());
    UnaryReply.send(observer, kv.readLinearizable(queue::holder).thenApply(this::toLeaderResponse));
  }

  private LeaderResponse toLeaderResponse(LockQueue.Holder result) {
    return LeaderResponse.newBuilder()
        .setHeader(kv.headerAt(result.revision()))
        .setKv(result.holder().orElseThrow(KvError.ELECTION_NO_LEADER::exception))
        .build();
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    new LeaderObserver(
            new LockQueue(kv.forCaller(), request.getName()),
            hub,
            (ServerCallStreamObserver<LeaderResponse>) observer)
        .start();
  }

  /** Resigns from an election. Succeeds even if the client is no longer the leader. */
  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> observer) {
    UnaryReply.send(observer, LockErrors.withoutCode(resign(request)));
  }

  private CompletableFuture<ResignResponse> resign(ResignRequest request) {
    if (!request.hasLeader()) {
      return CompletableFuture.failedFuture(KvError.ELECTION_NO_LEADER_KEY.exception());
    }
    LeaderKey leader = request.getLeader();
    return queueOf(leader)
        .release(ticketOf(leader))
        .thenApply(response -> ResignResponse.newBuilder().setHeader(response.getHeader()).build());
  }

  private LockQueue queueOf(LeaderKey leader) {
    return new LockQueue(kv.forCaller(), leader.getName());
  }

  private static LockTicket ticketOf(LeaderKey leader) {
    return new LockTicket(leader.getKey(), leader.getRev());
  }
}
