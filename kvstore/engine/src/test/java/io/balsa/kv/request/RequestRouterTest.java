package io.balsa.kv.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.state.KvResult;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
final class RequestRouterTest {
  private static final KvResult DONE = new KvResult.Ok(PutResponse.getDefaultInstance());

  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  private final ScriptedReplica replica = new ScriptedReplica();
  private RequestRouter router = routerWith(Duration.ofSeconds(30));

  @AfterEach
  void close() {
    router.close();
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "NO_LEADER",
        "NOT_LEADER",
        "LEADER_CHANGED",
        "LEADERSHIP_TRANSFER",
        "SUPERSEDED",
        "TIMED_OUT"
      })
  void rejectedProposalIsRetried(RejectReason reason) throws Exception {
    replica.answers.add(rejected(reason));
    replica.answers.add(rejected(reason));
    replica.answers.add(committed());
    assertThat(propose().get(20, TimeUnit.SECONDS)).isSameAs(DONE);
    assertThat(replica.proposals).hasValue(3);
  }

  @Test
  void loginAndChangeOfALimitOutlastAnOverload() throws Exception {
    router.close();
    router =
        new RequestRouter(
            runtime,
            replica,
            () -> 1,
            new MemberId(1),
            new RequestRouter.Limits(1_000, Duration.ofSeconds(30)).withProposalsMax(0));
    failsWith(KvError.TOO_MANY_REQUESTS, propose());
    KvCommand.Builder login = KvCommand.newBuilder().setTokenIssue(TokenIssue.getDefaultInstance());
    KvCommand.Builder limit =
        KvCommand.newBuilder().setSetLimit(SetLimitRequest.getDefaultInstance());
    for (int i = 0; i < 20; i++) {
      replica.answers.add(rejected(RejectReason.OVERLOADED));
      replica.answers.add(committed());
      assertThat(router.propose(i % 2 == 0 ? login : limit).get(20, TimeUnit.SECONDS))
          .isSameAs(DONE);
    }
  }

  @Test
  void newLeaderTriggersRetries() {
    ManualRuntime time = new ManualRuntime(1);
    try (RetrySchedule retries = new RetrySchedule(time)) {
      long term = retries.leaderTerm();
      CompletableFuture<Void> early = retries.pause(Duration.ofHours(1), term);
      retries.onLeader(7);
      time.runDueTasks();
      assertThat(early).isDone();

      CompletableFuture<Void> late = retries.pause(Duration.ofHours(1), term);
      time.runDueTasks();
      assertThat(late).isDone();

      CompletableFuture<Void> next = retries.pause(Duration.ofHours(1), retries.leaderTerm());
      retries.onLeader(7); // not a new term
      time.runDueTasks();
      assertThat(next).isNotDone();
    }
  }

  @Test
  void proposalWithUnknownOutcomeIsNotRetried() {
    replica.answers.add(CompletableFuture.completedFuture(new Outcome.Unknown<>()));
    failsWith(KvError.TIMEOUT, propose());
    assertThat(replica.proposals).hasValue(1);
  }

  @Test
  void putsThatCopyValuesWaitUntilEarlierOnesAreApplied() throws Exception {
    KvCommand.Builder copy = putOf(0);
    copy.getPutBuilder().setIgnoreValue(true);
    CompletableFuture<Outcome<KvResult>> backlog = new CompletableFuture<>();
    for (int i = 0; i < RequestRouter.COPIES_MAX; i++) {
      replica.answers.add(backlog);
      assertThat(router.propose(copy)).isNotDone();
    }
    CompletableFuture<Long> applied = new CompletableFuture<>();
    replica.barriers.add(applied);
    for (int i = 0; i < 3; i++) {
      replica.answers.add(committed());
    }

    CompletableFuture<KvResult> beforeTimeout = router.propose(copy);
    backlog.complete(new Outcome.Unknown<>());
    CompletableFuture<KvResult> afterTimeout = router.propose(copy);
    assertThat(replica.proposals).hasValue(RequestRouter.COPIES_MAX);
    assertThat(propose()).as("an ordinary put").isCompletedWithValue(DONE);

    applied.complete(7L);
    assertThat(beforeTimeout.get(20, TimeUnit.SECONDS)).isSameAs(DONE);
    assertThat(afterTimeout.get(20, TimeUnit.SECONDS)).isSameAs(DONE);
  }

  @Test
  void permanentRejectionIsReportedWithoutRetry() {
    replica.answers.add(rejected(RejectReason.OVERLOADED));
    failsWith(KvError.TOO_MANY_REQUESTS, propose());
    replica.answers.add(rejected(RejectReason.TOO_LARGE));
    failsWith(KvError.REQUEST_TOO_LARGE, propose());
    replica.answers.add(CompletableFuture.failedFuture(new NodeStoppedException("closed")));
    failsWith(KvError.SERVER_STOPPED, propose());
    assertThat(replica.proposals).hasValue(3);
  }

  @Test
  void retriesEndAtTheTimeout() {
    router.close();
    router = routerWith(Duration.ofMillis(50));
    failsWith(KvError.NOT_PROPOSED, propose());
    assertThat(replica.proposals.get()).isGreaterThan(1);
    failsWith(KvError.TIMEOUT, router.readBarrier());
    failsWith(KvError.NOT_PROPOSED, router.commandBarrier());
    failsWith(KvError.NOT_PROPOSED, router.queryBarrier());
  }

  @Test
  void rejectedReadBarrierIsRetried() throws Exception {
    replica.barriers.add(
        CompletableFuture.failedFuture(new ReadFailedException(RejectReason.LEADER_CHANGED)));
    replica.barriers.add(CompletableFuture.completedFuture(7L));
    router.readBarrier().get(20, TimeUnit.SECONDS);
    replica.barriers.add(CompletableFuture.failedFuture(new NodeStoppedException("closed")));
    failsWith(KvError.SERVER_STOPPED, router.readBarrier());
  }

  @Test
  void onlyCommandsWithinTheSizeLimitAreProposed() throws Exception {
    int limit = CommandCodec.encode(putOf(1000)).size();
    router.close();
    router =
        new RequestRouter(
            runtime,
            replica,
            () -> 1,
            new MemberId(2),
            new RequestRouter.Limits(limit, Duration.ofSeconds(30)));
    replica.answers.add(committed());
    assertThat(router.propose(putOf(1000)).get(20, TimeUnit.SECONDS)).isSameAs(DONE);
    failsWith(KvError.REQUEST_TOO_LARGE, router.propose(putOf(1001)));
    assertThat(replica.proposals).hasValue(1);
  }

  @Test
  void cancelledProposalCountsUntilItsOutcomeIsKnown() {
    router.close();
    var limits = new RequestRouter.Limits(1 << 20, Duration.ofSeconds(30)).withProposalsMax(1);
    router = new RequestRouter(runtime, replica, () -> 1, new MemberId(2), limits);
    CompletableFuture<Outcome<KvResult>> backlog = new CompletableFuture<>();
    replica.answers.add(backlog);
    propose().cancel(false);
    failsWith(KvError.TOO_MANY_REQUESTS, propose());
    backlog.complete(committed().join());
    replica.answers.add(committed());
    assertThat(propose()).isCompletedWithValue(DONE);
  }

  @Test
  void cancellationEndsTheRetriesOfAProposalThatWaitedForAdmission() {
    ManualRuntime time = new ManualRuntime(1);
    var limits = new RequestRouter.Limits(1 << 20, Duration.ofSeconds(30));
    CompletableFuture<Optional<KvError>> check = new CompletableFuture<>();
    router.close();
    router =
        new RequestRouter(time, replica, () -> 1, new MemberId(2), limits)
            .withAdmission((command, proposal) -> check);
    CompletableFuture<KvResult> result = propose();
    check.complete(Optional.empty());

    result.cancel(false);
    time.advance(Duration.ofSeconds(1));

    assertThat(replica.proposals).hasValue(1);
    assertThat(router.pendingProposals()).isZero();
    assertThat(router.failedProposals()).isZero();
  }

  @Test
  void timeoutOfABarrierBeforeAChangeSaysThatNothingWasProposed() {
    router.close();
    router = routerWith(Duration.ZERO);
    replica.barriers.add(
        CompletableFuture.failedFuture(new ReadFailedException(RejectReason.TIMED_OUT)));
    failsWith(KvError.NOT_PROPOSED, router.commandBarrier());
  }

  @Test
  void ruleOfTheStateDecidesAfterABarrier() {
    AtomicBoolean isFull = new AtomicBoolean(true);
    Consumer<KvCommand.Builder> rule =
        command -> {
          if (isFull.get()) {
            throw KvError.NO_SPACE.exception();
          }
        };
    router = router.withAdmission(AdmissionControl.ofState(router::commandBarrier, rule));
    replica.barriers.add(CompletableFuture.completedFuture(1L));
    failsWith(KvError.NO_SPACE, propose());

    CompletableFuture<Long> barrier = new CompletableFuture<>();
    replica.barriers.add(barrier);
    replica.answers.add(committed());
    CompletableFuture<KvResult> result = propose();
    isFull.set(false);
    barrier.complete(2L);
    assertThat(result).isCompletedWithValue(DONE);
  }

  @Test
  void lateAttemptEndsAtTheDeadlineOfItsRequest() {
    ManualRuntime time = new ManualRuntime(1);
    router.close();
    router =
        new RequestRouter(
            time,
            replica,
            () -> 1,
            new MemberId(2),
            new RequestRouter.Limits(1 << 20, Duration.ofSeconds(7)));
    CompletableFuture<KvResult> result = propose();
    time.advance(Duration.ofSeconds(6));
    replica.answers.add(new CompletableFuture<>());
    time.advance(Duration.ofMillis(1200));

    assertThat(result).isDone();
    failsWith(KvError.TIMEOUT, result);
    assertThat(router.pendingProposals()).isOne();
  }

  @Test
  void closeFailsWaitingAndNewProposals() {
    CompletableFuture<KvResult> waiting = propose();
    router.close();
    failsWith(KvError.SERVER_STOPPED, waiting);
    failsWith(KvError.SERVER_STOPPED, propose());
  }

  @Test
  void headerContainsClusterMemberTermAndRevision() {
    assertThat(router.header(9).build())
        .isEqualTo(
            ResponseHeader.newBuilder()
                .setClusterId(1)
                .setMemberId(2)
                .setRaftTerm(5)
                .setRevision(9)
                .build());
  }

  private RequestRouter routerWith(Duration timeout) {
    return new RequestRouter(
        runtime, replica, () -> 1, new MemberId(2), new RequestRouter.Limits(1 << 20, timeout));
  }

  private CompletableFuture<KvResult> propose() {
    return router.propose(putOf(1));
  }

  private static KvCommand.Builder putOf(int valueBytes) {
    return KvCommand.newBuilder()
        .setPut(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFrom(new byte[valueBytes])));
  }

  private static CompletableFuture<Outcome<KvResult>> rejected(RejectReason reason) {
    return CompletableFuture.completedFuture(new Outcome.Rejected<>(reason, Optional.empty()));
  }

  private static CompletableFuture<Outcome<KvResult>> committed() {
    return CompletableFuture.completedFuture(new Outcome.Committed<>(EntryId.ZERO, DONE));
  }

  private static void failsWith(KvError error, CompletableFuture<?> answer) {
    assertThatThrownBy(() -> answer.get(20, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOfSatisfying(KvException.class, e -> assertThat(e.error()).isEqualTo(error));
  }
}
