package io.balsa.kv.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.health.Redaction;
import io.balsa.kv.maintenance.LeadershipMover;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.KeyHistoryResponse;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.admin.ListKeysResponse;
import io.balsa.kv.proto.admin.RevisionAtRequest;
import io.balsa.kv.proto.admin.RevisionAtResponse;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The Admin service. Handlers don't block. */
final class AdminService {
  private static final int CHANGES = 20;
  private static final int CHANGES_MAX = 100;

  private final MemberContext context;
  private final PeerCalls peers;
  private final StatusCollector collector;

  /**
   * Limits the unauthenticated calls that wait for the status of all members. A cancelled call counts until that status has
   * arrived.
   */
  private final Semaphore publicCalls = new Semaphore(1_000);

  AdminService(MemberContext context, PeerCalls peers, StatusCollector collector) {
    this.context = context;
    this.peers = peers;
    this.collector = collector;
  }

  void serve(Handlers handlers) {
    handlers.unary(Rpc.CLUSTER_STATUS, this::clusterStatus);
    handlers.unary(Rpc.PUBLIC_STATUS, (request, call) -> publicStatus());
    handlers.unary(Rpc.ADMIN_MOVE_LEADER, this::moveLeader);
    handlers.unary(Rpc.LIST_KEYS, this::listKeys);
    handlers.unary(Rpc.KEY_HISTORY, this::keyHistory);
    handlers.unary(Rpc.REVISION_AT, this::revisionAt);
  }

  private CompletableFuture<ClusterStatusResponse> clusterStatus(
      ClusterStatusRequest request, Call call) {
    Caller caller = call.caller();
    return collector
        .status()
        .thenApply(views ->
            (maySeeAll(caller, context.state().auth(), views)
                    ? Redaction.forRoot(views)
                    : Redaction.forUser(views))
                .setHeader(header(context.state().events().currentRevision()))
                .setRaftClusterId(context.node().identity().cluster())
                .build());
  }

  /**
   * Returns whether the caller may see the unredacted status. That needs the root role, and no member may have reported newer
   * users and roles than {@code auth}: such a report could date from after the caller's loss of the role (decision 35).
   */
  static boolean maySeeAll(@Nullable Caller caller, AuthState auth, ClusterStatusResponse views) {
    try {
      Permissions.of(auth, caller).requireRoot();
    } catch (KvException denied) {
      return false;
    }
    return views.getMembersList().stream()
        .allMatch(member -> member.getDetails().getAuthVersion() <= MemberReport.versionOf(auth));
  }

  private CompletableFuture<ClusterStatusResponse> publicStatus() {
    if (!publicCalls.tryAcquire()) {
      throw new LimitException(Reason.TOO_MANY_ADMIN_CALLS);
    }
    return collector
        .status()
        .whenComplete((views, failure) -> publicCalls.release())
        .thenApply(views ->
            Redaction.forPublic(views)
                .setHeader(header(0))
                .setRaftClusterId(context.node().identity().cluster())
                .build());
  }

  private CompletableFuture<MoveLeaderResponse> moveLeader(MoveLeaderRequest request, Call call) {
    Caller caller = call.caller();
    NodeId leader = context.replica().leader().orElse(null);
    if (leader == null) {
      throw KvError.NO_LEADER.exception();
    } else if (leader.equals(context.self().toNodeId())) {
      return moveLeaderLocally(request, caller);
    } else {
      Duration timeout = context.electionTimeout().multipliedBy(2);
      return peers.call(leader, PeerMethod.MOVE_LEADER, request, caller, timeout);
    }
  }

  /** Transfers this member's leadership to the requested member. Fails unless this member leads and the caller has the root role. */
  CompletableFuture<MoveLeaderResponse> moveLeaderLocally(
      MoveLeaderRequest request, @Nullable Caller caller) {
    return LeadershipMover.to(new MemberId(request.getTargetID()), context, caller);
  }

  private CompletableFuture<ListKeysResponse> listKeys(ListKeysRequest request, Call call) {
    KeyRange range = KeyFolders.range(request);
    return read(
        call,
        (view, access) -> {
          access.read(range);
          return KeyFolders.list(request, view).setHeader(header(view.currentRevision())).build();
        });
  }

  private CompletableFuture<KeyHistoryResponse> keyHistory(KeyHistoryRequest request, Call call) {
    int limit = request.getLimit() <= 0 ? CHANGES : (int) Math.min(request.getLimit(), CHANGES_MAX);
    return read(
        call,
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

  private CompletableFuture<RevisionAtResponse> revisionAt(RevisionAtRequest request, Call call) {
    BiFunction<ReadView, Permissions, RevisionAtResponse> search =
        (view, access) ->
            RevisionAtResponse.newBuilder()
                .setHeader(header(view.currentRevision()))
                .setRevision(findRevision(view, request.getUnixMs()))
                .build();
    return context.router().readBarrier().thenCompose(passed -> read(call, search));
  }

  private long findRevision(ReadView view, long timeMillis) {
    LogTimes.Span span = view.locate(timeMillis, context.runtime().currentTimeMillis());
    long before = span.before().map(LogPoint::index).orElse(1L);
    if (!span.isResolved()) {
      throw new CallException(
          Code.FAILED_PRECONDITION,
          "balsa: a member's clock was wrong, so this time lies somewhere between the revisions %d and %d: choose a revision"
              .formatted(before, span.after().map(LogPoint::index).orElse(view.currentRevision())));
    }
    return before;
  }

  /** Reads from a view of this member's state, on a thread for reads. */
  private <T extends Message> CompletableFuture<T> read(
      Call call, BiFunction<ReadView, Permissions, T> read) {
    Caller caller = call.caller();
    CompletableFuture<T> answer = new CompletableFuture<>();

    context
        .scheduler()
        .read(
            call.client(),
            call.memory(),
            answer,
            result -> {
              try (ReadView view = context.state().view()) {
                T response = read.apply(view, Permissions.of(view.auth(), caller));
                result.reserve(response.getSerializedSize());
                return response;
              }
            });
    return answer;
  }

  private ResponseHeader.Builder header(long revision) {
    return context.router().header(revision);
  }
}
