package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmResponse;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.proto.DefragmentResponse;
import io.balsa.kv.proto.DowngradeInfo;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.DowngradeResponse;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.HashRequest;
import io.balsa.kv.proto.HashResponse;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.request.DiagnosticLane;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.HashKv;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.NodeStatus;
import java.util.concurrent.CompletableFuture;

/** The Maintenance service of the etcd v3 API. Handlers run on event loops and don't block. */
final class MaintenanceService implements AutoCloseable {
  private final MemberContext member;
  private final RequestRouter router;
  private final KvStateMachine state;
  private final QuotaEnforcer quota;
  private final SpaceReclaimer reclaimer;
  private final SnapshotStreams snapshots;
  private final DiagnosticLane reports;

  /** A single thread, because a hash reads all data. Several at a time would delay the reads of other clients. */
  private final Scheduler hashes;

  MaintenanceService(
      MemberContext member,
      QuotaEnforcer quota,
      SpaceReclaimer reclaimer,
      SnapshotStreams snapshots) {
    this.reclaimer = reclaimer;
    this.member = member;
    this.router = member.router();
    this.state = member.state();
    this.quota = quota;
    this.hashes = Scheduler.ofThreads(member.runtime(), "kv-hash", 1);
    this.reports = new DiagnosticLane(member.runtime(), "kv-status");
    this.snapshots = snapshots;
  }

  void serve(Handlers handlers) {
    handlers.unary(Rpc.STATUS, (request, call) -> reports.run(this::status));
    handlers.unary(Rpc.ALARM, this::alarm);
    handlers.unary(Rpc.DEFRAGMENT, this::defragment);
    handlers.unary(Rpc.DOWNGRADE, this::downgrade);
    handlers.unary(Rpc.HASH, this::hash);
    handlers.stream(Rpc.SNAPSHOT, this::snapshot);
    handlers.unary(Rpc.HASH_KV, this::hashKV);
    handlers.unary(Rpc.MOVE_LEADER, this::moveLeader);
  }

  private StatusResponse status() {
    NodeStatus node = router.replica().status();
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setHeader(header())
            .setVersion(ServerVersion.ETCD)
            .setStorageVersion(ServerVersion.STORAGE)
            .setDbSizeInUse(state.space().liveBytes())
            .setDbSize(state.space().totalBytes())
            .setDbSizeQuota(quota.quotaBytes())
            .setRaftTerm(node.term())
            .setRaftIndex(node.commitIndex())
            .setRaftAppliedIndex(node.appliedIndex())
            .setIsLearner(member.isLearner())
            .setDowngradeInfo(DowngradeInfo.getDefaultInstance());
    node.leader()
        .ifPresentOrElse(
            leader -> status.setLeader(MemberId.of(leader).value()),
            () -> status.addErrors(KvError.NO_LEADER.text()));
    state.alarms().active().forEach(alarm -> status.addErrors(alarm.toString()));
    member.fitness().problem().ifPresent(status::addErrors);
    return status.build();
  }

  private CompletableFuture<AlarmResponse> alarm(AlarmRequest request, Call call) {
    return switch (request.getAction()) {
      case GET -> router.queryBarrier().thenApply(passed -> activeAlarms(request.getAlarm()));
      case ACTIVATE, DEACTIVATE -> changeAlarm(request, call);
      case UNRECOGNIZED -> CompletableFuture.failedFuture(KvError.UNKNOWN_METHOD.exception());
    };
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

  private CompletableFuture<AlarmResponse> changeAlarm(AlarmRequest request, Call call) {
    return router
        .propose(call.command().setAlarm(request))
        .thenApply(result -> CommandResults.of(result, AlarmResponse.class))
        .thenApply(done ->
            done.toBuilder().setHeader(router.header(done.getHeader().getRevision())).build());
  }

  /** Responds when the space has been reclaimed. Reads and writes continue in the meantime. */
  private CompletableFuture<DefragmentResponse> defragment(DefragmentRequest request, Call call) {
    return reclaimer.reclaim().thenApply(done -> DefragmentResponse.getDefaultInstance());
  }

  /** Refuses all downgrades, because their versions are etcd's. So there is never one to cancel. */
  private CompletableFuture<DowngradeResponse> downgrade(DowngradeRequest request, Call call) {
    if (request.getAction() == DowngradeRequest.DowngradeAction.CANCEL) {
      return CompletableFuture.completedFuture(
          DowngradeResponse.newBuilder()
              .setHeader(header())
              .setVersion(ServerVersion.CLUSTER_MINOR)
              .build());
    } else if (!request.getVersion().matches("\\d+\\.\\d+(\\.\\d+([-+].*)?)?")) {
      throw KvError.WRONG_DOWNGRADE_VERSION_FORMAT.exception();
    } else if (!(request.getVersion() + ".").startsWith(ServerVersion.PREVIOUS_MINOR + ".")) {
      throw KvError.INVALID_DOWNGRADE_VERSION.exception();
    }
    throw new CallException(
        Code.FAILED_PRECONDITION,
        "balsa: no downgrade was started. Until 'balsactl upgrade finalize', just restart each member with the former release of Balsa."
            + " To return to etcd, use 'balsactl snapshot save'");
  }

  private CompletableFuture<HashResponse> hash(HashRequest request, Call call) {
    CompletableFuture<HashResponse> answer = new CompletableFuture<>();
    hashes.read(
        call.memory(),
        answer,
        () -> HashResponse.newBuilder().setHeader(header()).setHash(state.hashOfRows()).build());
    return answer;
  }

  private void snapshot(SnapshotRequest request, StreamCall<SnapshotResponse> call) {
    snapshots.send(call);
  }

  private CompletableFuture<HashKVResponse> hashKV(HashKVRequest request, Call call) {
    CompletableFuture<HashKVResponse> answer = new CompletableFuture<>();
    hashes.read(call.memory(), answer, () -> hashKv(request.getRevision()));
    return answer;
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

  private CompletableFuture<MoveLeaderResponse> moveLeader(MoveLeaderRequest request, Call call) {
    MemberId target = new MemberId(request.getTargetID());
    return LeadershipMover.to(target, member, call.caller());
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
