package io.balsa.raft.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The session client, over a log whose behaviour the test scripts. */
final class RaftSessionTest {
  private static final long SECOND = 1_000_000_000L;
  private static final SessionLimits LIMITS =
      SessionLimits.DEFAULT.withTtl(Duration.ofSeconds(40)).withCommandsMax(4);

  private final Replica replica = new Replica();
  private final ManualTimer timer = new ManualTimer();

  /** The outcomes of the next attempts. Further attempts are committed. */
  private final Deque<Fate> fates = new ArrayDeque<>();

  private final List<Runnable> late = new ArrayList<>();
  private int attempts;
  private long linkBusyUntil;

  /** The outcome of one attempt. */
  private enum Fate {
    COMMITTED,
    REJECTED,
    /** Committed, but reported as unknown. */
    UNKNOWN_COMMITTED,
    UNKNOWN_LOST,
    /** Reported as unknown, and committed only when the test runs {@link #late}. */
    UNKNOWN_LATE,
    /** Committed and answered when the test runs {@link #late}. */
    LATE,
    NO_ANSWER,
    REFUSED,
    TOO_LARGE,
    NOT_A_MEMBER,
    STOPPED
  }

  private CompletableFuture<Outcome<SessionResult<String>>> propose(Bytes attempt) {
    attempts++;
    Fate fate = fates.isEmpty() ? Fate.COMMITTED : fates.remove();
    CompletableFuture<Outcome<SessionResult<String>>> future = new CompletableFuture<>();
    switch (attempt.toUtf8().endsWith("invalid") ? Fate.REFUSED : fate) {
      case COMMITTED -> {
        SessionResult<String> result = replica.apply(attempt);
        future.complete(new Outcome.Committed<>(new EntryId(1, replica.index()), result));
      }
      case REJECTED ->
          future.complete(new Outcome.Rejected<>(RejectReason.NO_LEADER, Optional.empty()));
      case TOO_LARGE ->
          future.complete(new Outcome.Rejected<>(RejectReason.TOO_LARGE, Optional.empty()));
      case NOT_A_MEMBER ->
          future.complete(new Outcome.Rejected<>(RejectReason.NOT_A_MEMBER, Optional.empty()));
      case UNKNOWN_COMMITTED -> {
        replica.apply(attempt);
        future.complete(new Outcome.Unknown<>());
      }
      case UNKNOWN_LATE -> {
        late.add(() -> replica.apply(attempt));
        future.complete(new Outcome.Unknown<>());
      }
      case UNKNOWN_LOST -> future.complete(new Outcome.Unknown<>());
      case LATE -> late.add(() -> future.complete(propose(attempt).join()));
      case NO_ANSWER -> {}
      case REFUSED -> future.complete(new Outcome.Refused<>("too new"));
      case STOPPED -> future.completeExceptionally(new NodeStoppedException("by the test"));
    }
    return future;
  }

  /** Commits 20 kB a second, in order. An attempt times out after 5 s, but stays in the log. */
  private CompletableFuture<Outcome<SessionResult<String>>> proposeSlowly(Bytes attempt) {
    CompletableFuture<Outcome<SessionResult<String>>> future = new CompletableFuture<>();
    linkBusyUntil = Math.max(linkBusyUntil, timer.nanoTime()) + attempt.size() * SECOND / 20_000;
    timer.after(linkBusyUntil - timer.nanoTime(), () -> future.complete(propose(attempt).join()));
    timer.after(5 * SECOND, () -> future.complete(new Outcome.Unknown<>()));
    return future;
  }

  private RaftSession<String> open() {
    Function<Bytes, CompletableFuture<Outcome<SessionResult<String>>>> proposer = this::propose;
    CompletableFuture<RaftSession<String>> opening = RaftSession.open(proposer, LIMITS, timer);
    timer.pass(SECOND);
    return opening.join();
  }

  private <T> CompletableFuture<T> settled(CompletableFuture<T> future) {
    timer.pass(SECOND);
    return future;
  }

  private static SessionException failure(CompletableFuture<?> future) {
    assertThat(future).isCompletedExceptionally();
    CompletionException thrown = catchThrowableOfType(CompletionException.class, future::join);
    return (SessionException) Objects.requireNonNull(thrown.getCause());
  }

  @Test
  void commandIsRetriedUntilOutcomeIsKnownAndAppliedOnce() {
    RaftSession<String> session = open();
    fates.addAll(
        List.of(Fate.REJECTED, Fate.UNKNOWN_COMMITTED, Fate.REJECTED, Fate.UNKNOWN_COMMITTED));
    CompletableFuture<String> result = session.propose(Bytes.utf8("x"));
    assertThat(result).isNotDone();
    timer.pass(SECOND);
    assertThat(result).isCompletedWithValue("1:x");
    assertThat(replica.journal.lines()).containsExactly("x");
  }

  @Test
  void retriesDoNotKeepSlowGroupOverloaded() {
    CompletableFuture<RaftSession<String>> opening =
        RaftSession.open(this::proposeSlowly, SessionLimits.DEFAULT, timer);
    timer.pass(SECOND);
    Bytes command = Bytes.utf8("x".repeat(1000));
    List<CompletableFuture<String>> results =
        IntStream.range(0, 240).mapToObj(i -> opening.join().propose(command)).toList();
    timer.pass(120 * SECOND);
    assertThat(results.stream().filter(result -> !result.isDone()).count()).isZero();
    assertThat(results).noneMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(replica.journal.lines()).hasSize(240);
  }

  @Test
  void commandsWaitForProbeAndResumeWithItsResponse() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.UNKNOWN_LOST, Fate.LATE));
    session.propose(Bytes.utf8("x")).cancel(false);
    timer.pass(SECOND);
    var _ = session.propose(Bytes.utf8("y"));
    var _ = session.propose(Bytes.utf8("z"));
    timer.pass(SECOND);
    assertThat(replica.journal.lines()).isEmpty();
    late.forEach(Runnable::run);
    timer.pass(0);
    assertThat(replica.journal.lines()).containsExactly("y", "z");
  }

  @Test
  void hangingProbeDoesNotStopKeepAlives() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.UNKNOWN_LOST, Fate.UNKNOWN_LOST, Fate.NO_ANSWER));
    CompletableFuture<String> result = session.propose(Bytes.utf8("x"));
    timer.pass(10 * SECOND);
    assertThat(result).isCompletedWithValue("1:x");
  }

  @Test
  void closeThatOvertakesKeepAliveIsNotReportedAsExpiry() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.LATE, Fate.UNKNOWN_COMMITTED));
    timer.pass(10 * SECOND);
    CompletableFuture<Void> closed = session.close();
    late.forEach(Runnable::run);
    timer.pass(SECOND);
    assertThat(closed).isCompleted();
  }

  @Test
  void suspendedRetryFailsIfNodeIsRemoved() {
    RaftSession<String> session = open();
    fates.addAll(Collections.nCopies(2, Fate.UNKNOWN_LOST));
    fates.addAll(Collections.nCopies(100, Fate.NOT_A_MEMBER));
    CompletableFuture<String> result = session.propose(Bytes.utf8("x"));
    timer.pass(SECOND);
    assertThat(failure(result).reason()).isEqualTo(SessionException.Reason.NOT_A_MEMBER);
  }

  @Test
  void suspendedRetryFailsIfProbeIsRefused() {
    RaftSession<String> session = open();
    fates.addAll(Collections.nCopies(2, Fate.UNKNOWN_LOST));
    fates.addAll(Collections.nCopies(100, Fate.REFUSED));
    CompletableFuture<String> result = session.propose(Bytes.utf8("x"));
    timer.pass(SECOND);
    assertThat(failure(result).mayBeApplied()).isTrue();
  }

  @Test
  void onlyOneProbeIsInFlightAfterTtlWithoutResponse() {
    RaftSession<String> session = open();
    fates.addAll(Collections.nCopies(10_000, Fate.UNKNOWN_LOST));
    var _ = session.propose(Bytes.utf8("x"));
    timer.pass(LIMITS.ttlNanos());
    fates.addFirst(Fate.NO_ANSWER);
    int before = attempts;
    timer.pass(LIMITS.ttlNanos());
    assertThat(attempts).isEqualTo(before + 1);
  }

  @Test
  void closeWithUnknownOutcomeIsNotReportedAsExpiry() {
    RaftSession<String> session = open();
    timer.pass(9 * SECOND - 1); // The next keep-alive is due before the retry.
    fates.add(Fate.UNKNOWN_COMMITTED);
    CompletableFuture<Void> closed = session.close();
    timer.pass(SECOND);
    assertThat(closed).isCompleted();
  }

  @Test
  void refusalByOneNodeDoesNotDisproveAnEarlierAttempt() {
    RaftSession<String> session = open();
    fates.addAll(
        List.of(
            Fate.REFUSED, Fate.COMMITTED, Fate.UNKNOWN_COMMITTED, Fate.COMMITTED, Fate.REFUSED));
    assertThat(failure(settled(session.propose(Bytes.utf8("x")))).mayBeApplied()).isFalse();
    CompletableFuture<String> repeated = session.propose(Bytes.utf8("y"));
    timer.pass(SECOND);
    assertThat(failure(repeated).mayBeApplied()).isTrue();
  }

  @Test
  void lateDuplicateOfCommandHasNoEffect() {
    RaftSession<String> session = open();
    fates.add(Fate.UNKNOWN_LATE);
    CompletableFuture<String> result = session.propose(Bytes.utf8("x"));
    timer.pass(SECOND);
    assertThat(result).isCompletedWithValue("1:x");
    assertThat(settled(session.propose(Bytes.utf8("y")))).isCompletedWithValue("2:y");
    late.forEach(Runnable::run);
    assertThat(replica.journal.lines()).containsExactly("x", "y");
  }

  @Test
  void cancelledCommandIsNotRetried() {
    RaftSession<String> session = open();
    fates.add(Fate.REJECTED);
    CompletableFuture<String> cancelled = session.propose(Bytes.utf8("x"));
    cancelled.cancel(false);
    timer.pass(SECOND);
    assertThat(settled(session.propose(Bytes.utf8("y")))).isCompletedWithValue("1:y");
    assertThat(replica.journal.lines()).containsExactly("y");
    assertThat(settled(session.close())).isCompleted();
  }

  @Test
  void concurrentCommandsAreAppliedOnceInOrder() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.UNKNOWN_LOST, Fate.UNKNOWN_COMMITTED, Fate.REJECTED, Fate.COMMITTED));
    List<CompletableFuture<String>> results =
        IntStream.rangeClosed(1, 4).mapToObj(i -> session.propose(Bytes.utf8("c" + i))).toList();
    timer.pass(SECOND);
    assertThat(results.stream().map(CompletableFuture::join))
        .containsExactly("1:c1", "2:c2", "3:c3", "4:c4");
    assertThat(replica.journal.lines()).containsExactly("c1", "c2", "c3", "c4");
  }

  @Test
  void commandsBeyondLimitWaitInOrder() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.UNKNOWN_LOST, Fate.COMMITTED, Fate.COMMITTED, Fate.COMMITTED));
    List<CompletableFuture<String>> results =
        IntStream.rangeClosed(1, 9).mapToObj(i -> session.propose(Bytes.utf8("c" + i))).toList();
    // Command 1 is still pending, so the window of command numbers does not advance.
    assertThat(results.subList(4, 9)).noneMatch(CompletableFuture::isDone);
    CompletableFuture<Void> closed = session.close();
    timer.pass(SECOND);
    assertThat(replica.journal.lines())
        .containsExactly("c1", "c2", "c3", "c4", "c5", "c6", "c7", "c8", "c9");
    assertThat(results.get(8)).isCompletedWithValue("9:c9");
    assertThat(closed).isCompleted();
  }

  @Test
  void waitingCommandsOfExpiredSessionAreNeverApplied() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.UNKNOWN_LOST, Fate.COMMITTED, Fate.COMMITTED, Fate.COMMITTED));
    List<CompletableFuture<String>> results =
        IntStream.rangeClosed(1, 5).mapToObj(i -> session.propose(Bytes.utf8("c" + i))).toList();
    replica.close(session.id()); // same effect as expiry
    timer.pass(SECOND);
    assertThat(failure(results.get(0)).mayBeApplied()).isTrue();
    assertThat(failure(results.get(4)).mayBeApplied()).isFalse();
  }

  @Test
  void memoryOfWaitingCommandsIsLimited() {
    RaftSession<String> session = open();
    Bytes large = Bytes.wrap(new byte[15 << 20]);
    fates.addAll(Collections.nCopies(4, Fate.NO_ANSWER));
    List<CompletableFuture<String>> results =
        IntStream.rangeClosed(1, 8).mapToObj(i -> settled(session.propose(large))).toList();
    assertThat(results).noneMatch(CompletableFuture::isDone);
    SessionException refused = failure(session.propose(large));
    assertThat(refused.reason()).isEqualTo(SessionException.Reason.TOO_MANY_PENDING);
    assertThat(refused.mayBeApplied()).isFalse();

    results.get(6).cancel(false); // makes room for another command
    assertThat(session.propose(large)).isNotDone();
  }

  @Test
  void refusedCommandsLeaveNoGaps() {
    RaftSession<String> session = open();
    List<String> texts =
        IntStream.range(0, 2_000).mapToObj(i -> i % 7 < 3 ? "invalid" : "c" + i).toList();
    var results = texts.stream().map(text -> session.propose(Bytes.utf8(text))).toList();
    timer.pass(0);
    assertThat(results).allMatch(CompletableFuture::isDone);
    assertThat(replica.journal.lines())
        .isEqualTo(texts.stream().filter(text -> text.startsWith("c")).toList());
    assertThat(attempts).isLessThan(3 * texts.size());
  }

  @Test
  void cancelledCommandNeverLandsAfterALaterOne() {
    RaftSession<String> session = open();
    fates.add(Fate.UNKNOWN_LATE);
    session.propose(Bytes.utf8("x")).cancel(false);
    assertThat(settled(session.propose(Bytes.utf8("y")))).isCompletedWithValue("1:y");
    late.forEach(Runnable::run);
    assertThat(replica.journal.lines()).containsExactly("y");
  }

  @Test
  void expiredSessionReportsWhetherCommandMayBeApplied() {
    RaftSession<String> certain = open();
    replica.close(certain.id()); // same effect as expiry
    SessionException notApplied = failure(settled(certain.propose(Bytes.utf8("x"))));
    assertThat(notApplied.reason()).isEqualTo(SessionException.Reason.EXPIRED);
    assertThat(notApplied.mayBeApplied()).isFalse();
    assertThat(failure(certain.ended()).reason()).isEqualTo(SessionException.Reason.EXPIRED);
    assertThat(failure(settled(certain.propose(Bytes.utf8("y")))).mayBeApplied()).isFalse();

    RaftSession<String> uncertain = open();
    fates.add(Fate.UNKNOWN_COMMITTED);
    CompletableFuture<String> result = uncertain.propose(Bytes.utf8("z"));
    replica.close(uncertain.id());
    timer.pass(SECOND);
    assertThat(failure(result).mayBeApplied()).isTrue();
    assertThat(replica.journal.lines()).containsExactly("z");
  }

  @Test
  void oversizedCommandFailsWithoutAffectingSession() {
    RaftSession<String> session = open();
    fates.add(Fate.TOO_LARGE);
    SessionException failed = failure(settled(session.propose(Bytes.utf8("x"))));
    assertThat(failed.reason()).isEqualTo(SessionException.Reason.TOO_LARGE);
    assertThat(failed.mayBeApplied()).isFalse();
    assertThat(settled(session.propose(Bytes.utf8("y")))).isCompletedWithValue("1:y");
  }

  @Test
  void commandsOfRemovedNodeFailUntilItIsAddedAgain() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.NOT_A_MEMBER, Fate.COMMITTED, Fate.COMMITTED, Fate.NOT_A_MEMBER));
    SessionException failed = failure(settled(session.propose(Bytes.utf8("x"))));
    assertThat(failed.reason()).isEqualTo(SessionException.Reason.NOT_A_MEMBER);
    assertThat(failed.mayBeApplied()).isFalse();
    assertThat(settled(session.propose(Bytes.utf8("y")))).isCompletedWithValue("1:y");
    assertThat(settled(session.close())).isCompletedExceptionally();
  }

  @Test
  void stoppedNodeEndsSessionAndItsCommands() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.NO_ANSWER, Fate.REJECTED, Fate.STOPPED));
    List<CompletableFuture<String>> results =
        IntStream.rangeClosed(1, 3).mapToObj(i -> session.propose(Bytes.utf8("c" + i))).toList();
    timer.pass(0);
    for (CompletableFuture<?> each : List.of(results.get(0), results.get(1), results.get(2))) {
      assertThatThrownBy(each::join).hasCauseInstanceOf(NodeStoppedException.class);
    }
    assertThatThrownBy(() -> session.ended().join()).hasCauseInstanceOf(NodeStoppedException.class);
    assertThatThrownBy(() -> session.propose(Bytes.EMPTY).join())
        .hasCauseInstanceOf(NodeStoppedException.class);
    int before = attempts;
    timer.pass(1000 * SECOND);
    assertThat(attempts).isEqualTo(before);
  }

  @Test
  void closeWaitsForCommandsAndRemovesSession() {
    RaftSession<String> session = open();
    fates.addAll(List.of(Fate.REJECTED, Fate.COMMITTED, Fate.UNKNOWN_COMMITTED));
    CompletableFuture<String> result = session.propose(Bytes.utf8("x"));
    CompletableFuture<Void> closed = session.close();
    assertThat(closed).isNotDone();
    assertThat(failure(settled(session.propose(Bytes.utf8("y")))).reason())
        .isEqualTo(SessionException.Reason.CLOSED);
    timer.pass(SECOND);
    assertThat(result).isCompletedWithValue("1:x");
    assertThat(closed).isCompletedWithValue(null);
    assertThat(settled(session.close())).isCompletedWithValue(null);
    assertThat(replica.sessions()).isZero();
    int before = attempts;
    timer.pass(1000 * SECOND);
    assertThat(attempts).isEqualTo(before);
  }

  @Test
  void abandonedSessionProposesNothing() {
    RaftSession<String> session = open();
    fates.add(Fate.REJECTED);
    CompletableFuture<String> result = session.propose(Bytes.utf8("x"));
    session.abandon();
    assertThat(failure(result).reason()).isEqualTo(SessionException.Reason.CLOSED);
    int before = attempts;
    timer.pass(1000 * SECOND);
    assertThat(attempts).isEqualTo(before);
  }

  @Test
  void openIsRetriedUntilItSucceeds() {
    fates.addAll(List.of(Fate.REJECTED, Fate.UNKNOWN_COMMITTED, Fate.REJECTED));
    RaftSession<String> session = open();
    assertThat(session.id()).isEqualTo(2);
    assertThat(replica.sessions()).isEqualTo(2);
  }

  @Test
  void openWaitsUntilTheTableHasRoom() {
    RaftSession<String> first = open();
    var opening = RaftSession.open(this::propose, LIMITS.withSessionsMax(1), timer);
    timer.pass(39 * SECOND);
    assertThat(opening).isNotDone();
    replica.close(first.id());
    timer.pass(SECOND);
    assertThat(opening).isCompleted();
  }
}
