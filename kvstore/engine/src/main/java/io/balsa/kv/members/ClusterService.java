package io.balsa.kv.members;

import io.balsa.kv.api.KvError;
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
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallerContext;
import io.balsa.kv.rpc.UnaryReply;
import io.balsa.raft.model.MembershipChange;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The Cluster service of the etcd v3 API. A call that changes the member list completes when this member has applied the
 * change. Handlers run on gRPC's event loops and don't block.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private final MemberContext context;
  private final ClusterMembers members;
  private final MemberChanger changer;

  /**
   * Settings for membership changes.
   *
   * @param strict whether to reject changes that endanger the quorum
   */
  public record Rules(boolean strict, int learnersMax) {}

  ClusterService(MemberContext context, ClusterMembers members, MemberChanger changer) {
    this.context = context;
    this.members = members;
    this.changer = changer;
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
                    .addAllMembers(members.members())
                    .build()));
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
    UnaryReply.send(observer, checked(() -> add(request)));
  }

  private CompletableFuture<MemberAddResponse> add(MemberAddRequest request) {
    List<String> urls = MemberUrls.ofRequest(request.getPeerURLsList());
    Member added =
        Member.newBuilder()
            .setID(unusedId(urls).value())
            .addAllPeerURLs(urls)
            .setIsLearner(request.getIsLearner())
            .build();
    changer.rules(context.replica().status()).checkQuorumForAdding(added.getIsLearner());
    return change(rules -> rules.add(added))
        .thenApply(
            done ->
                MemberAddResponse.newBuilder()
                    .setHeader(header())
                    .setMember(added)
                    .addAllMembers(members.members())
                    .build());
  }

  /** Derives a member id from the URLs and the time. If the id is already used, tries again with a later time. */
  private MemberId unusedId(List<String> urls) {
    long seconds = context.runtime().currentTimeMillis() / 1000;
    MemberId id = MemberId.ofAdded(urls, seconds);
    while (members.committed().wasRemoved(id) || members.member(id).isPresent()) {
      id = MemberId.ofAdded(urls, ++seconds);
    }
    return id;
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
    UnaryReply.send(observer, checked(() -> remove(new MemberId(request.getID()))));
  }

  private CompletableFuture<MemberRemoveResponse> remove(MemberId id) {
    changer.rules(context.replica().status()).checkQuorumForRemoving(id);
    return change(rules -> rules.remove(id))
        .thenApply(
            done ->
                MemberRemoveResponse.newBuilder()
                    .setHeader(header())
                    .addAllMembers(members.members())
                    .build());
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
    UnaryReply.send(observer, checked(() -> update(request)));
  }

  private CompletableFuture<MemberUpdateResponse> update(MemberUpdateRequest request) {
    MemberId id = new MemberId(request.getID());
    if (members.member(id).isEmpty() && !MemberUrls.arePeerUrls(request.getPeerURLsList())) {
      throw KvError.MEMBER_NOT_FOUND.exception();
    }
    List<String> urls = MemberUrls.ofRequest(request.getPeerURLsList());
    return change(rules -> rules.update(id, urls))
        .thenApply(
            done ->
                MemberUpdateResponse.newBuilder()
                    .setHeader(header())
                    .addAllMembers(members.members())
                    .build());
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
    UnaryReply.send(
        observer,
        change(rules -> rules.promote(new MemberId(request.getID())))
            .thenApply(
                done ->
                    MemberPromoteResponse.newBuilder()
                        .setHeader(header())
                        .addAllMembers(members.members())
                        .build()));
  }

  /** Checks the caller's permission at each attempt, after the read barrier. */
  private CompletableFuture<Void> change(Function<MemberRules, MembershipChange> plan) {
    Caller caller = CallerContext.caller();
    return changer.change(
        rules -> {
          context.requireRoot(caller);
          return Optional.of(plan.apply(rules));
        });
  }

  /** Runs the call and converts any exception that it throws into a failed future. */
  private static <T> CompletableFuture<T> checked(Supplier<CompletableFuture<T>> call) {
    try {
      return call.get();
    } catch (RuntimeException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
  }

  private ResponseHeader.Builder header() {
    return context.router().header(0);
  }
}
