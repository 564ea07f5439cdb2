package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmResponse;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.proto.DefragmentResponse;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.DowngradeResponse;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.HashRequest;
import io.balsa.kv.proto.HashResponse;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.rpc.UnaryReply;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.HashKv;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.NodeStatus;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** The Maintenance service of the etcd v3 API. Handlers run on gRPC's event loops and don't block. */
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase
    implements AutoCloseable {
  private final MemberContext member;
  private final RequestRouter router;
  private final KvStateMachine state;
  private final QuotaEnforcer quota;
  private final DowngradeValidator downgrades;
  private final SnapshotStreams snapshots;

  /** A single thread, because a hash reads all data. Several at a time would delay the reads of other clients. */
  private final Scheduler hashes;

  public MaintenanceService(MemberContext member, QuotaEnforcer quota) {
    this.member = member;
    this.router = member.router();
    this.state = member.state();
    this.quota = quota;
    this.hashes = Scheduler.ofThreads(member.runtime(), "kv-hash", 1);
    this.snapshots = new SnapshotStreams(member.runtime(), state, member.members());
    this.downgrades = new DowngradeValidator(router, state);
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    CompletableFuture<StatusResponse> answer = new CompletableFuture<>();
    UnaryReply.send(observer, answer);
    var unused = answer.completeAsync(this::status, Runnable::run);
  }

  private StatusResponse status() {
    NodeStatus node = router.replica().status();
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setHeader(header())
            .setVersion(ServerVersion.ETCD)
            .setStorageVersion(ServerVersion.STORAGE)
            .setDbSize(state.dbSize())
            .setDbSizeInUse(state.dbSizeInUse())
            .setDbSizeQuota(quota.quotaBytes())
            .setRaftTerm(node.term())
            .setRaftIndex(node.commitIndex())
            .setRaftAppliedIndex(node.appliedIndex())
            .setIsLearner(member.isLearner())
            .setDowngradeInfo(state.downgrade());
    node.leader()
        .ifPresentOrElse(
            leader -> status.setLeader(MemberId.of(leader).value()),
            () -> status.addErrors(KvError.NO_LEADER.text()));
    state.alarms().active().forEach(alarm -> status.addErrors(alarm.toString()));
    return status.build();
  }

  @Override
  public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> observer) {
    UnaryReply.send(
        observer,
        switch (request.getAction()) {
          case GET -> router.commandBarrier().thenApply(passed -> activeAlarms(request.getAlarm()));
          case ACTIVATE, DEACTIVATE -> changeAlarm(request);
          case UNRECOGNIZED -> CompletableFuture.failedFuture(KvError.UNKNOWN_METHOD.exception());
        });
  }

  /** Returns all alarms, or those of one type. Like etcd, ignores the member id in the request. */
  private AlarmResponse activeAlarms(AlarmType type) {
    AlarmResponse.Builder response = AlarmResponse.newBuilder().setHeader(header());
    for (Alarm alarm : state.alarms().active()) {
      if (type == AlarmType.NONE || type == alarm.type()) {
        response.addAlarms(alarm.toMember());
      }
    }
    return response.build();
  }

  private CompletableFuture<AlarmResponse> changeAlarm(AlarmRequest request) {
    return router
        .propose(CallerContext.command().setAlarm(request))
        .thenApply(result -> CommandResults.of(result, AlarmResponse.class))
        .thenApply(
            done ->
                done.toBuilder().setHeader(router.header(done.getHeader().getRevision())).build());
  }

  /** Responds when the space has been reclaimed. Reads and writes continue in the meantime. */
  @Override
  public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> observer) {
    UnaryReply.send(
        observer, quota.reclaim().thenApply(done -> DefragmentResponse.getDefaultInstance()));
  }

  @Override
  public void downgrade(DowngradeRequest request, StreamObserver<DowngradeResponse> observer) {
    UnaryReply.send(
        observer,
        downgrades
            .handle(request)
            .thenApply(
                done ->
                    DowngradeResponse.newBuilder()
                        .setHeader(header())
                        .setVersion(ServerVersion.CLUSTER_MINOR)
                        .build()));
  }

  @Override
  public void hash(HashRequest request, StreamObserver<HashResponse> observer) {
    CompletableFuture<HashResponse> answer = new CompletableFuture<>();
    UnaryReply.send(observer, answer);
    hashes.read(
        answer,
        () -> HashResponse.newBuilder().setHeader(header()).setHash(state.hashOfRows()).build());
  }

  @Override
  public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
    snapshots.send(
        request.getFormat(),
        header().build(),
        (ServerCallStreamObserver<SnapshotResponse>) observer);
  }

  @Override
  public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> observer) {
    CompletableFuture<HashKVResponse> answer = new CompletableFuture<>();
    UnaryReply.send(observer, answer);
    hashes.read(answer, () -> hashKv(request.getRevision()));
  }

  private HashKVResponse hashKv(long revision) {
    HashKv hash = state.hashBeforeCompaction(revision).orElseGet(() -> state.hashKv(revision));
    return HashKVResponse.newBuilder()
        .setHeader(header())
        .setHash(hash.hash())
        .setHashRevision(hash.hashRevision())
        .setCompactRevision(hash.compactedRevision())
        .build();
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> observer) {
    MemberId target = new MemberId(request.getTargetID());
    UnaryReply.send(observer, LeadershipMover.to(target, member, CallerContext.caller()));
  }

  private ResponseHeader.Builder header() {
    return router.header(state.events().currentRevision());
  }

  /** Ends snapshots that are being sent, and rejects new hashes. */
  @Override
  public void close() {
    hashes.close();
    snapshots.close();
  }
}
