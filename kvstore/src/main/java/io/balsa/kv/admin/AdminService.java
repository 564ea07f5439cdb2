package io.balsa.kv.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.maintenance.LeadershipMover;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.model.KvError;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.KeyHistoryResponse;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.admin.ListKeysResponse;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.UnaryResponseFuture;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ForwardedCall;
import io.balsa.kv.rpc.ResponseMemory;
import io.balsa.kv.rpc.UnaryReply;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.auth.Permissions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/** The Admin service. Handlers don't block. */
final class AdminService extends AdminGrpc.AdminImplBase {
  private static final int CHANGES = 20;
  private static final int CHANGES_MAX = 100;

  private final MemberContext context;
  private final StatusCollector collector;

  AdminService(MemberContext context, StatusCollector collector) {
    this.context = context;
    this.collector = collector;
  }

  @Override
  public void clusterStatus(
      ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> observer) {
    UnaryReply.send(
        observer,
        collector
            .status()
            .thenApply(
                status ->
                    status.toBuilder()
                        .setHeader(header(context.state().events().currentRevision()))
                        .build()));
  }

  @Override
  public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> observer) {
    Optional<ManagedChannel> leader = context.leaderChannel().current();
    if (ForwardedCall.isForwarded() || leader.isEmpty()) {
      UnaryReply.send(
          observer,
          context.hasLeader()
              ? LeadershipMover.to(new MemberId(request.getTargetID()), context.router().replica())
              : CompletableFuture.failedFuture(KvError.NO_LEADER.exception()));
      return;
    }
    UnaryResponseFuture<MoveLeaderResponse> answer = new UnaryResponseFuture<>();
    MaintenanceGrpc.newStub(ForwardedCall.marking(leader.get(), CallerContext.credentials()))
        .withDeadlineAfter(2 * context.electionTimeout().toMillis(), TimeUnit.MILLISECONDS)
        .moveLeader(request, answer);
    UnaryReply.send(
        observer,
        answer
            .future()
            .exceptionallyCompose(
                failure -> confirmLeader(new MemberId(request.getTargetID()), failure)));
  }

  /**
   * Returns success if the target leads although the forwarded call has failed. The channel to a former leader is closed
   * as soon as this member learns of the transfer, often before the response arrives.
   */
  private CompletableFuture<MoveLeaderResponse> confirmLeader(MemberId target, Throwable failure) {
    if (Status.fromThrowable(failure).getCode() != Status.Code.UNAVAILABLE) {
      return CompletableFuture.failedFuture(failure);
    }
    return context
        .router()
        .readBarrier()
        .thenApply(
            passed -> {
              if (!context.replica().leader().equals(Optional.of(target.toNodeId()))) {
                throw KvError.LEADER_TRANSFER_TIMEOUT.exception();
              }
              return MoveLeaderResponse.getDefaultInstance();
            });
  }

  @Override
  public void listKeys(ListKeysRequest request, StreamObserver<ListKeysResponse> observer) {
    KeyRange range = KeyFolders.range(request);
    read(
        observer,
        (view, access) -> {
          access.read(range);
          return KeyFolders.list(request, view).setHeader(header(view.currentRevision())).build();
        });
  }

  @Override
  public void keyHistory(KeyHistoryRequest request, StreamObserver<KeyHistoryResponse> observer) {
    int limit = request.getLimit() <= 0 ? CHANGES : (int) Math.min(request.getLimit(), CHANGES_MAX);
    read(
        observer,
        (view, access) -> {
          access.read(request.getKey(), ByteString.EMPTY);
          var changes = view.changes(request.getKey(), request.getBefore(), limit + 1);
          return KeyHistoryResponse.newBuilder()
              .setHeader(header(view.currentRevision()))
              .addAllChanges(changes.subList(0, Math.min(limit, changes.size())))
              .setMore(changes.size() > limit)
              .setCompactRevision(view.compactedRevision())
              .build();
        });
  }

  /** Reads from a view of this member's state, on a thread for reads. */
  private <T extends Message> void read(
      StreamObserver<T> observer, BiFunction<ReadView, Permissions, T> read) {
    Caller caller = CallerContext.caller();
    CompletableFuture<T> answer = new CompletableFuture<>();
    ResponseMemory memory = ResponseMemory.ofCall(context.memory().responses());
    memory.reply(observer, answer);
    memory.read(
        context.reads(),
        ClientId.ofCaller(),
        answer,
        result -> {
          try (ReadView view = context.state().view()) {
            T response = read.apply(view, Permissions.of(view.auth(), caller));
            result.reserve(response.getSerializedSize());
            return response;
          }
        });
  }

  private ResponseHeader.Builder header(long revision) {
    return context.router().header(revision);
  }
}
