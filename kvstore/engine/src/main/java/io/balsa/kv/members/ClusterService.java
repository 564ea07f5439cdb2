package io.balsa.kv.members;

import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Call;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.MemberId;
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
import io.balsa.raft.model.MembershipChange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The Cluster service of the etcd v3 API. A call that changes the member list completes when this member has applied the
 * change. Handlers run on event loops and don't block.
 */
public final class ClusterService {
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

  void serve(Handlers handlers) {
    handlers.unary(Rpc.MEMBER_LIST, this::memberList);
    handlers.unary(Rpc.MEMBER_ADD, this::memberAdd);
    handlers.unary(Rpc.MEMBER_REMOVE, this::memberRemove);
    handlers.unary(Rpc.MEMBER_UPDATE, this::memberUpdate);
    handlers.unary(Rpc.MEMBER_PROMOTE, this::memberPromote);
  }

  private CompletableFuture<MemberListResponse> memberList(MemberListRequest request, Call call) {
    CompletableFuture<Void> barrier =
        request.getLinearizable()
            ? context.router().readBarrier()
            : CompletableFuture.completedFuture(null);
    return barrier.thenApply(passed ->
        MemberListResponse.newBuilder()
            .setHeader(header())
            .addAllMembers(members.members())
            .build());
  }

  private CompletableFuture<MemberAddResponse> memberAdd(MemberAddRequest request, Call call) {
    List<String> urls = MemberUrls.ofRequest(request.getPeerURLsList());
    Member added =
        Member.newBuilder()
            .setID(unusedId(urls).value())
            .addAllPeerURLs(urls)
            .setIsLearner(request.getIsLearner())
            .build();
    changer.rules(context.replica().status()).checkQuorumForAdding(added.getIsLearner());
    return change(call, rules -> rules.add(added))
        .thenApply(done ->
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

  private CompletableFuture<MemberRemoveResponse> memberRemove(
      MemberRemoveRequest request, Call call) {
    MemberId id = new MemberId(request.getID());
    changer.rules(context.replica().status()).checkQuorumForRemoving(id);
    return change(call, rules -> rules.remove(id))
        .thenApply(done ->
            MemberRemoveResponse.newBuilder()
                .setHeader(header())
                .addAllMembers(members.members())
                .build());
  }

  private CompletableFuture<MemberUpdateResponse> memberUpdate(
      MemberUpdateRequest request, Call call) {
    MemberId id = new MemberId(request.getID());
    if (members.member(id).isEmpty() && !MemberUrls.arePeerUrls(request.getPeerURLsList())) {
      throw KvError.MEMBER_NOT_FOUND.exception();
    }
    List<String> urls = MemberUrls.ofRequest(request.getPeerURLsList());
    return change(call, rules -> rules.update(id, urls))
        .thenApply(done ->
            MemberUpdateResponse.newBuilder()
                .setHeader(header())
                .addAllMembers(members.members())
                .build());
  }

  private CompletableFuture<MemberPromoteResponse> memberPromote(
      MemberPromoteRequest request, Call call) {
    return change(call, rules -> rules.promote(new MemberId(request.getID())))
        .thenApply(done ->
            MemberPromoteResponse.newBuilder()
                .setHeader(header())
                .addAllMembers(members.members())
                .build());
  }

  /** Changes the member list for a client. Checks the caller's permission at each attempt, after the read barrier. */
  private CompletableFuture<Void> change(Call call, Function<MemberRules, MembershipChange> plan) {
    Caller caller = call.caller();
    return changer.change(
        call.client().name(),
        rules -> {
          context.requireRoot(caller);
          return Optional.of(plan.apply(rules));
        });
  }

  private ResponseHeader.Builder header() {
    return context.router().header(0);
  }
}
