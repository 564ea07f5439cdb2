package io.balsa.kv.members;

import io.balsa.kv.model.KvError;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberAddResponse;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MemberListResponse;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberPromoteResponse;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.MemberRemoveResponse;
import io.balsa.kv.proto.MemberUpdateRequest;
import io.balsa.kv.proto.MemberUpdateResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.MemberAdd;
import io.balsa.kv.proto.command.MemberPromote;
import io.balsa.kv.proto.command.MemberRemove;
import io.balsa.kv.proto.command.MemberUpdate;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.CommandResults;
import io.balsa.kv.rpc.UnaryReply;
import io.balsa.kv.state.members.MemberRules;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The Cluster service of the etcd v3 API. A call that changes the membership completes when this member has applied the
 * change to both the member list and Raft's membership. Handlers run on gRPC's event loops and don't block.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  /** The percentage of the leader's log that a learner must have before its promotion, as in etcd. */
  private static final int READY_PERCENT = 90;

  private final MemberContext context;
  private final ClusterMembers members;
  private final MembershipReconciler reconciler;
  private final PeerRegistry peers;
  private final Rules rules;

  /**
   * Settings for membership changes.
   *
   * @param strict whether to reject changes that endanger the quorum
   * @param timeout how long a call waits for Raft's membership to match the changed member list
   */
  public record Rules(boolean strict, int learnersMax, Duration timeout) {}

  ClusterService(
      MemberContext context,
      ClusterMembers members,
      MembershipReconciler reconciler,
      PeerRegistry peers,
      Rules rules) {
    this.context = context;
    this.members = members;
    this.reconciler = reconciler;
    this.peers = peers;
    this.rules = rules;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
    CompletableFuture<Void> barrier =
        request.getLinearizable()
            ? context.router().readBarrier()
            : CompletableFuture.completedFuture(null);
    UnaryReply.send(
        observer,
        barrier.thenApply(
            passed ->
                MemberListResponse.newBuilder()
                    .setHeader(header())
                    .addAllMembers(members())
                    .build()));
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
    UnaryReply.send(observer, checked(() -> add(request)));
  }

  private CompletableFuture<MemberAddResponse> add(MemberAddRequest request) {
    List<String> urls = MemberRequestValidator.urls(request.getPeerURLsList());
    MemberId id = unusedId(urls);
    Member added =
        Member.newBuilder()
            .setID(id.value())
            .addAllPeerURLs(urls)
            .setIsLearner(request.getIsLearner())
            .build();
    KvCommand.Builder command =
        CallerContext.command()
            .setMemberAdd(
                MemberAdd.newBuilder()
                    .setMember(added)
                    .setStrict(rules.strict)
                    .setLearnersMax(rules.learnersMax));
    requireQuorum(
        command, MemberRequestValidator.canAddVoter(members(), self(), this::connectionAge));
    return change(command, membership -> membership.contains(id.toNodeId()))
        .thenApply(
            done ->
                MemberAddResponse.newBuilder()
                    .setHeader(header())
                    .setMember(added)
                    .addAllMembers(members())
                    .build());
  }

  /** Derives a member id from the URLs and the time. If the id is already used, tries again with a later time. */
  private MemberId unusedId(List<String> urls) {
    long seconds = Instant.now().getEpochSecond();
    MemberId id = MemberId.ofAdded(urls, seconds);
    while (members.isUsed(id.value())) {
      id = MemberId.ofAdded(urls, ++seconds);
    }
    return id;
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
    UnaryReply.send(observer, checked(() -> remove(request.getID())));
  }

  private CompletableFuture<MemberRemoveResponse> remove(long id) {
    KvCommand.Builder command =
        CallerContext.command()
            .setMemberRemove(MemberRemove.newBuilder().setId(id).setStrict(rules.strict));
    requireQuorum(
        command, MemberRequestValidator.canRemove(members(), id, self(), this::connectionAge));
    NodeId removed = new MemberId(id).toNodeId();
    return change(command, membership -> !membership.contains(removed))
        .thenApply(
            done ->
                MemberRemoveResponse.newBuilder()
                    .setHeader(header())
                    .addAllMembers(members())
                    .build());
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
    UnaryReply.send(observer, checked(() -> update(request)));
  }

  private CompletableFuture<MemberUpdateResponse> update(MemberUpdateRequest request) {
    boolean exists = members.member(new MemberId(request.getID())).isPresent();
    if (!exists && !MemberRequestValidator.areUrls(request.getPeerURLsList())) {
      throw KvError.MEMBER_NOT_FOUND.exception();
    }
    KvCommand.Builder command =
        CallerContext.command()
            .setMemberUpdate(
                MemberUpdate.newBuilder()
                    .setId(request.getID())
                    .addAllPeerUrls(MemberRequestValidator.urls(request.getPeerURLsList())));
    return change(command, membership -> true)
        .thenApply(
            done ->
                MemberUpdateResponse.newBuilder()
                    .setHeader(header())
                    .addAllMembers(members())
                    .build());
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
    NodeStatus status = context.router().replica().status();
    UnaryReply.send(observer, checked(() -> promote(request.getID(), status)));
  }

  private CompletableFuture<MemberPromoteResponse> promote(long id, NodeStatus status) {
    NodeId learner = new MemberId(id).toNodeId();
    Member member =
        members.member(new MemberId(id)).orElseThrow(KvError.MEMBER_NOT_FOUND::exception);
    if (!member.getIsLearner()) {
      throw KvError.MEMBER_NOT_LEARNER.exception();
    }
    if (!status.isLeader()) {
      throw (status.leader().isEmpty() ? KvError.NO_LEADER : KvError.LEADER_CHANGED).exception();
    }
    long matchIndex = status.matchIndex().getOrDefault(learner, 0L);
    if (matchIndex * 100 < status.lastIndex() * READY_PERCENT) {
      throw KvError.LEARNER_NOT_READY.exception();
    }
    KvCommand.Builder command =
        CallerContext.command()
            .setMemberPromote(MemberPromote.newBuilder().setId(id).setStrict(rules.strict));
    requireQuorum(command, true);
    return change(command, membership -> membership.voters().contains(learner))
        .thenApply(
            done ->
                MemberPromoteResponse.newBuilder()
                    .setHeader(header())
                    .addAllMembers(members())
                    .build());
  }

  /** Changes the member list, then waits until Raft's membership meets the condition. */
  private CompletableFuture<Void> change(
      KvCommand.Builder command, Predicate<Membership> condition) {
    return context
        .router()
        .propose(command)
        .thenAccept(result -> CommandResults.of(result, CommandDone.class))
        .thenCompose(
            done ->
                reconciler.await(
                    membership -> !membership.isJoint() && condition.test(membership),
                    rules.timeout));
  }

  /** In strict mode, rejects changes that endanger the quorum. Like etcd, first requires enough started members. */
  private void requireQuorum(KvCommand.Builder command, boolean keepsQuorum) {
    Optional<KvError> refusal = MemberRules.strictRefusal(command, members());
    if (refusal.isPresent()) {
      throw refusal.get().exception();
    }
    if (rules.strict && !keepsQuorum) {
      throw KvError.UNHEALTHY_CLUSTER.exception();
    }
  }

  /** Runs the call and converts any exception that it throws into a failed future. */
  private static <T> CompletableFuture<T> checked(Supplier<CompletableFuture<T>> call) {
    try {
      return call.get();
    } catch (RuntimeException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
  }

  private Optional<Duration> connectionAge(Member member) {
    return peers.connectionAge(new MemberId(member.getID()));
  }

  private ResponseHeader.Builder header() {
    return context.router().header(0);
  }

  private long self() {
    return context.self().value();
  }

  private List<Member> members() {
    return members.members();
  }
}
