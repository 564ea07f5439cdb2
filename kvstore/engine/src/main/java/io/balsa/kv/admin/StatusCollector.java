package io.balsa.kv.admin;

import io.balsa.kv.api.KvException;
import io.balsa.kv.load.LoadReports;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.proto.admin.MemberStatusOrBuilder;
import io.balsa.kv.request.MemberContext;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Collects the status of all members over the peer connections. Calls within half a second share one result, so that many
 * open consoles cost no more than one. Thread-safe; never blocks.
 */
final class StatusCollector {
  private static final long REUSE_NANOS = Duration.ofMillis(500).toNanos();

  private final MemberContext context;
  private final ViewExchange views;
  private final Executor lane;

  // Guarded by this.
  private @Nullable CompletableFuture<ClusterStatusResponse> latest;
  private long startNanos;

  StatusCollector(MemberContext context, ViewExchange views) {
    this.context = context;
    this.views = views;
    this.lane = context.runtime().lane("kv-health");
  }

  /** Returns the status of all members, without a header and a health report. Cancelling the future doesn't affect other callers. */
  synchronized CompletableFuture<ClusterStatusResponse> status() {
    long now = context.runtime().nanoTime();
    if (latest == null || (latest.isDone() && now - startNanos > REUSE_NANOS)) {
      startNanos = now;
      latest = collect();
    }
    return latest.copy();
  }

  /** Like {@link #status}, but never shares an earlier result. */
  CompletableFuture<ClusterStatusResponse> collect() {
    List<CompletableFuture<MemberStatus.Builder>> answers =
        context.members().members().stream().map(this::ask).toList();
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenApplyAsync(
            done -> summarize(answers.stream().map(CompletableFuture::join).toList()), lane);
  }

  private CompletableFuture<MemberStatus.Builder> ask(Member member) {
    return views
        .viewOf(new MemberId(member.getID()))
        .handle((answer, failure) -> {
          MemberStatus.Builder status =
              MemberStatus.newBuilder()
                  .setMember(member.toBuilder().setName(context.members().nameOf(member)))
                  .setPendingVoter(context.members().isPendingVoter(new MemberId(member.getID())));
          return failure == null
              ? status.setDetails(answer)
              : status.setError(String.valueOf(KvException.unwrap(failure).getMessage()));
        });
  }

  private ClusterStatusResponse summarize(List<MemberStatus.Builder> members) {
    List<MemberDetails> answers =
        members.stream()
            .filter(MemberStatus.Builder::hasDetails)
            .map(MemberStatus.Builder::getDetails)
            .toList();
    long leaderId = leaderOf(answers);
    Optional<MemberDetails> leader =
        answers.stream().filter(view -> view.getId() == leaderId).findFirst();
    leader.ifPresent(details ->
        members.forEach(member -> entriesBehind(member, details).ifPresent(member::setBehind)));
    ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder().setLeader(leaderId);
    members.stream()
        .sorted(Comparator.comparing(member -> member.getMember().getName()))
        .forEach(status::addMembers);
    return status
        .addAllAlarms(alarmsOf(answers))
        .setLoad(
            LoadReports.merge(
                members.stream().map(member -> member.getDetails().getLoad()).toList()))
        .setStoreVersion(StoreVersion.of(context.replica().status().committedMembership()))
        .addAllElections(
            ElectionHistory.merge(
                members.stream()
                    .flatMap(member -> member.getDetails().getElectionsList().stream())
                    .toList()))
        .build();
  }

  /** Returns the alarms of the member with the highest applied index, because the member that serves the call may lag. */
  static List<AlarmMember> alarmsOf(List<MemberDetails> views) {
    return views.stream()
        .max(Comparator.comparingLong(MemberDetails::getAppliedIndex))
        .map(MemberDetails::getAlarmsList)
        .orElse(List.of());
  }

  /**
   * Returns the id of the leader that is reported for the highest term. Returns 0 if no member reports a leader, or if that
   * leader itself reports that it has stepped down.
   */
  static long leaderOf(List<MemberDetails> views) {
    return views.stream()
        .filter(view -> view.getLeader() != 0)
        .max(Comparator.comparingLong(MemberDetails::getTerm))
        .filter(latest ->
            views.stream()
                .noneMatch(own ->
                    own.getId() == latest.getLeader()
                        && own.getTerm() >= latest.getTerm()
                        && own.getRole() != MemberDetails.Role.LEADER))
        .map(MemberDetails::getLeader)
        .orElse(0L);
  }

  /**
   * Returns how many committed entries a member lacks, by its own applied index or else by the leader's match index. Empty if the
   * member hasn't answered and its match index is 0, as it is on a new leader.
   */
  static OptionalLong entriesBehind(MemberStatusOrBuilder member, MemberDetails leader) {
    long reached =
        member.hasDetails()
            ? member.getDetails().getAppliedIndex()
            : leader.getMatchIndexOrDefault(member.getMember().getID(), 0);
    return member.hasDetails() || reached > 0
        ? OptionalLong.of(Math.max(0, leader.getCommitIndex() - reached))
        : OptionalLong.empty();
  }
}
