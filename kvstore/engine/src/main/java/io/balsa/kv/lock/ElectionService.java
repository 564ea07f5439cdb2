package io.balsa.kv.lock;

import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.CampaignResponse;
import io.balsa.kv.proto.election.LeaderKey;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.proto.election.ProclaimRequest;
import io.balsa.kv.proto.election.ProclaimResponse;
import io.balsa.kv.proto.election.ResignRequest;
import io.balsa.kv.proto.election.ResignResponse;
import io.balsa.kv.watch.WatchHub;
import java.util.concurrent.CompletableFuture;

/**
 * The Election service of the etcd v3 API. An election is a lock whose holder is the leader. The holder's key stores a
 * value that clients can read and observe. Handlers run on event loops and don't block.
 */
final class ElectionService {
  private final LocalKvClient kv;
  private final WatchHub hub;

  ElectionService(LocalKvClient kv, WatchHub hub) {
    this.kv = kv;
    this.hub = hub;
  }

  void serve(Handlers handlers) {
    handlers.unary(Rpc.CAMPAIGN, this::campaign);
    handlers.unary(Rpc.PROCLAIM, this::proclaim);
    handlers.unary(Rpc.LEADER, this::leader);
    handlers.stream(Rpc.OBSERVE, this::observe);
    handlers.unary(Rpc.RESIGN, this::resign);
  }

  /** Unlike in etcd, a campaign fails if its key is deleted while the campaign is still waiting. */
  private CompletableFuture<CampaignResponse> campaign(CampaignRequest request, Call call) {
    LockQueueCall.Options options =
        new LockQueueCall.Options(
            request.getLease(), request.getValue(), true, KvError.ELECTION_NOT_LEADER);
    return new LockQueueCall<>(
            new LockQueue(kv.forCaller(call), request.getName()),
            call,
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
                    .build())
        .start();
  }

  private CompletableFuture<ProclaimResponse> proclaim(ProclaimRequest request, Call call) {
    return LockErrors.withoutCode(updateValue(request, call));
  }

  private CompletableFuture<ProclaimResponse> updateValue(ProclaimRequest request, Call call) {
    if (!request.hasLeader()) {
      return CompletableFuture.failedFuture(KvError.ELECTION_NO_LEADER_KEY.exception());
    }
    LeaderKey leader = request.getLeader();
    return queueOf(leader, call)
        .updateValue(ticketOf(leader), leader.getLease(), request.getValue())
        .thenApply(ElectionService::toProclaimResponse);
  }

  private static ProclaimResponse toProclaimResponse(TxnResponse response) {
    if (!response.getSucceeded()) {
      throw KvError.ELECTION_NOT_LEADER.exception();
    }
    return ProclaimResponse.newBuilder().setHeader(response.getHeader()).build();
  }

  private CompletableFuture<LeaderResponse> leader(LeaderRequest request, Call call) {
    LockQueue queue = new LockQueue(kv.forCaller(call), request.getName());
    return kv.readLinearizable(call, queue::holder).thenApply(this::toLeaderResponse);
  }

  private LeaderResponse toLeaderResponse(LockQueue.Holder result) {
    return LeaderResponse.newBuilder()
        .setHeader(kv.headerAt(result.revision()))
        .setKv(result.holder().orElseThrow(KvError.ELECTION_NO_LEADER::exception))
        .build();
  }

  private void observe(LeaderRequest request, StreamCall<LeaderResponse> call) {
    new LeaderObserver(new LockQueue(kv.forCaller(call), request.getName()), hub, call).start();
  }

  /** Resigns from an election. Succeeds even if the client is no longer the leader. */
  private CompletableFuture<ResignResponse> resign(ResignRequest request, Call call) {
    return LockErrors.withoutCode(release(request, call));
  }

  private CompletableFuture<ResignResponse> release(ResignRequest request, Call call) {
    if (!request.hasLeader()) {
      return CompletableFuture.failedFuture(KvError.ELECTION_NO_LEADER_KEY.exception());
    }
    LeaderKey leader = request.getLeader();
    return queueOf(leader, call)
        .release(ticketOf(leader))
        .thenApply(response -> ResignResponse.newBuilder().setHeader(response.getHeader()).build());
  }

  private LockQueue queueOf(LeaderKey leader, Call call) {
    return new LockQueue(kv.forCaller(call), leader.getName());
  }

  private static LockTicket ticketOf(LeaderKey leader) {
    return new LockTicket(leader.getKey(), leader.getRev());
  }
}
