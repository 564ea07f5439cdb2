package io.balsa.kv.request;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.SpaceCost;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.state.KvResult;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the services' proposals and read barriers to Raft. Retries a rejected request until its timeout, but never a
 * proposal with an unknown outcome, because its command may have been applied. Expected failures are
 * {@link KvException}s. Futures complete on Raft's threads or on the lane for retries, so continuations must be short.
 * Thread-safe; no method blocks.
 */
public final class RequestRouter implements AutoCloseable {
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(5), Duration.ofMillis(100));

  /** The limit for unapplied puts with {@code ignore_value}, whose size the quota doesn't see. The last command may exceed it. */
  static final int COPIES_MAX = 16;

  /** The pause of a command that waits because of {@link #COPIES_MAX}. */
  private static final Duration COPY_PAUSE = Duration.ofMillis(20);

  /** The maximum difference in size between a client's transaction and its events, which a standby cluster receives. */
  private static final int FOLLOWED_OVERHEAD_BYTES = 32 * 1024;

  /** The time after which etcd repeats a read index, and counts it as slow. */
  private static final long SLOW_READ_NANOS = Duration.ofMillis(500).toNanos();

  /** Passed instead of a term for a pause that the election of a new leader doesn't cut short. */
  private static final long NO_TERM = Long.MAX_VALUE;

  private final RaftRuntime runtime;
  private final Replica replica;
  private final LongSupplier clusterId;
  private final MemberId self;
  private final Limits limits;
  private final RetrySchedule retries;
  private final ProposalWindow window;
  private final ReservedProposals reserved;
  private final LongAdder pending;
  private final LongAdder failed;
  private final LongAdder slowReads;
  private final LongAdder failedReads;
  private final AdmissionControl admission;
  private final UnappliedCommands valueCopies;

  /**
   * @param requestBytesMax the maximum size of an encoded command
   * @param timeout the maximum duration of a request, including retries
   * @param proposalsMax the maximum number of proposals without an outcome. During a long command, those of cancelled
   *     calls would accumulate
   * @param largeBytes the size from which a command may wait, so that smaller ones overtake it on a full link
   */
  public record Limits(int requestBytesMax, Duration timeout, long proposalsMax, int largeBytes) {
    public Limits(int requestBytesMax, Duration timeout) {
      this(requestBytesMax, timeout, Long.MAX_VALUE, 4 << 10);
    }

    public Limits withProposalsMax(long count) {
      return new Limits(requestBytesMax, timeout, count, largeBytes);
    }

    public Limits withLargeBytes(int bytes) {
      return new Limits(requestBytesMax, timeout, proposalsMax, bytes);
    }
  }

  /** Creates a router without admission control. */
  public RequestRouter(
      RaftRuntime runtime, Replica replica, LongSupplier clusterId, MemberId self, Limits limits) {
    this.runtime = runtime;
    this.replica = replica;
    this.clusterId = clusterId;
    this.self = self;
    this.limits = limits;
    this.retries = new RetrySchedule(runtime);
    this.window = new ProposalWindow(limits.largeBytes(), runtime::nanoTime, retries::execute);
    this.reserved = new ReservedProposals();
    this.pending = new LongAdder();
    this.failed = new LongAdder();
    this.slowReads = new LongAdder();
    this.failedReads = new LongAdder();
    this.admission = (command, proposal) -> AdmissionControl.admitted();
    this.valueCopies =
        new UnappliedCommands(
            this::readBarrier, () -> new TryAgainException(KvError.TOO_MANY_REQUESTS));
  }

  private RequestRouter(RequestRouter other, AdmissionControl admission) {
    this.runtime = other.runtime;
    this.replica = other.replica;
    this.clusterId = other.clusterId;
    this.self = other.self;
    this.limits = other.limits;
    this.retries = other.retries;
    this.window = other.window;
    this.reserved = other.reserved;
    this.pending = other.pending;
    this.failed = other.failed;
    this.slowReads = other.slowReads;
    this.failedReads = other.failedReads;
    this.admission = admission;
    this.valueCopies = other.valueCopies;
  }

  /** Returns a router that checks each command before proposing it. Closing either router closes both. */
  public RequestRouter withAdmission(AdmissionControl control) {
    return new RequestRouter(this, control);
  }

  /** If a new leader was elected, retries the requests that wait for a leader. Called by one thread at a time. */
  public void onStatus(NodeStatus status) {
    if (status.leader().isPresent()) {
      retries.onLeader(status.term());
    }
  }

  /**
   * Proposes a command and completes with its result once this member has applied it. A client's command must start as
   * {@link io.balsa.kv.call.Call#command}. After a TIMEOUT, the command may still be applied. Fails with
   * NOT_PROPOSED if this member finds no leader, or can't check the command, in time.
   */
  public CompletableFuture<KvResult> propose(KvCommand.Builder command) {
    return propose(command, Function.identity());
  }

  /** Like {@link #propose(KvCommand.Builder)}, but completes with the value of a function of the result. */
  public <T> CompletableFuture<T> propose(
      KvCommand.Builder command, Function<KvResult, T> response) {
    Bytes encoded = CommandCodec.encode(command);
    int overhead = command.hasFollowedChanges() ? FOLLOWED_OVERHEAD_BYTES : 0;
    if (encoded.size() > limits.requestBytesMax() + overhead) {
      return CompletableFuture.failedFuture(KvError.REQUEST_TOO_LARGE.exception());
    }
    long copies = SpaceCost.ofPuts(command, put -> put.getIgnoreValue() ? 1 : 0);
    if (copies == 0) {
      return admit(command, encoded, response);
    }
    AtomicReference<CompletableFuture<T>> latest = new AtomicReference<>();
    CompletableFuture<T> result =
        retrying(
            COPY_PAUSE,
            () -> {
              CompletableFuture<T> attempt =
                  valueCopies.tryPropose(
                      copies, COPIES_MAX, () -> admit(command, encoded, response));
              latest.set(attempt);
              return attempt;
            });
    // A cancelled call ends the retries of its proposal too.
    var _ =
        result.whenComplete((value, failure) ->
            Optional.ofNullable(latest.get()).ifPresent(attempt -> attempt.cancel(false)));
    return result;
  }

  private <T> CompletableFuture<T> admit(
      KvCommand.Builder command, Bytes encoded, Function<KvResult, T> response) {
    Proposal<T> proposal = new Proposal<>(command.getBodyCase(), encoded, response);
    var _ =
        admission
            .check(command, proposal)
            .thenAccept(proposal::start)
            .exceptionally(proposal::onCheckFailed);
    return proposal;
  }

  /** Completes when this member's state is recent enough for a linearizable read. */
  public CompletableFuture<Void> readBarrier() {
    return readBarrier(null);
  }

  /** Like {@link #readBarrier()}, but usually completes on the given event loop, which saves a hand-over. */
  public CompletableFuture<Void> readBarrier(@Nullable Executor loop) {
    return readBarrier(KvError.TIMEOUT, loop);
  }

  /**
   * Returns a read barrier to pass before proposing a change. A timeout is reported as NOT_PROPOSED, because nothing has changed
   * yet.
   */
  public CompletableFuture<Void> commandBarrier() {
    return readBarrier()
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                is(failure, KvError.TIMEOUT) ? KvError.NOT_PROPOSED.exception() : failure));
  }

  private static boolean is(Throwable failure, KvError error) {
    return KvException.unwrap(failure) instanceof KvException kv && kv.error() == error;
  }

  /**
   * Returns a read barrier for the queries that etcd sends through its log. Without a leader, it fails like a proposal, with
   * NOT_PROPOSED.
   */
  public CompletableFuture<Void> queryBarrier() {
    return readBarrier(KvError.NOT_PROPOSED, null);
  }

  private CompletableFuture<Void> readBarrier(KvError errorWithoutLeader, @Nullable Executor loop) {
    Barrier barrier = new Barrier(errorWithoutLeader, loop);
    barrier.run();
    return barrier;
  }

  /** Repeats an attempt that fails with a {@link TryAgainException} after a pause, until the request timeout. */
  public <T> CompletableFuture<T> retrying(Duration pause, Supplier<CompletableFuture<T>> attempt) {
    Repetition<T> repetition = new Repetition<>(pause, attempt);
    repetition.run();
    return repetition;
  }

  /** Completes after the delay, or when the router is closed. All further requests then fail with SERVER_STOPPED. */
  public CompletableFuture<Void> pause(Duration delay) {
    return retries.pause(delay, NO_TERM);
  }

  public Duration timeout() {
    return limits.timeout();
  }

  /** Returns a response header with the current term. */
  public ResponseHeader.Builder header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId.getAsLong())
        .setMemberId(self.value())
        .setRevision(revision)
        .setRaftTerm(replica.term());
  }

  public Replica replica() {
    return replica;
  }

  public long pendingProposals() {
    return pending.sum();
  }

  /** Returns the number of proposals that failed after all retries, or have an unknown outcome. A client's cancellation is no failure. */
  public long failedProposals() {
    return failed.sum();
  }

  /** Returns the number of read barriers that have ended after more than half a second, with or without success. */
  public long slowReadBarriers() {
    return slowReads.sum();
  }

  /** Returns the number of read barriers that failed after all retries. */
  public long failedReadBarriers() {
    return failedReads.sum();
  }

  private static boolean needsNewLeader(RejectReason reason) {
    return switch (reason) {
      case NO_LEADER, NOT_LEADER, LEADER_CHANGED, LEADERSHIP_TRANSFER -> true;
      default -> false;
    };
  }

  /** Returns the error for the client; empty if the request can be retried. */
  private static Optional<KvError> errorFor(RejectReason reason) {
    return switch (reason) {
      case NO_LEADER, NOT_LEADER, LEADER_CHANGED, LEADERSHIP_TRANSFER, SUPERSEDED, TIMED_OUT ->
          Optional.empty();
      case OVERLOADED -> Optional.of(KvError.TOO_MANY_REQUESTS);
      case TOO_LARGE -> Optional.of(KvError.REQUEST_TOO_LARGE);
      case NOT_A_MEMBER -> Optional.of(KvError.SERVER_STOPPED);
      case CHANGE_IN_PROGRESS,
          MEMBERSHIP_MISMATCH,
          NOT_CAUGHT_UP,
          NOTHING_TO_CHANGE,
          NOT_A_WITNESS,
          TOO_MANY_WITNESSES,
          MEMBER_TOO_OLD ->
          throw new AssertionError("only membership changes are rejected with " + reason);
    };
  }

  /** Makes waiting requests fail. Must be called before the node is closed. */
  @Override
  public void close() {
    retries.close();
    window.open();
  }

  /**
   * A request, including its retries. It is also the future for its result and the callback of each attempt, which saves
   * several objects per request. At most one attempt is in progress at a time, so the fields need no lock.
   *
   * @param <A> the result of an attempt
   */
  private abstract class Request<A, T> extends CompletableFuture<T>
      implements Runnable, BiConsumer<A, Throwable> {
    final long startNanos = runtime.nanoTime();
    private int backoffs;

    /** The newest term for which a leader was known when the latest attempt started. */
    private long leaderTerm;

    private boolean hasTimer;

    abstract CompletableFuture<A> attempt();

    /** Starts an attempt. */
    @Override
    public void run() {
      if (retries.isClosed()) {
        fail(KvError.SERVER_STOPPED.exception());
        return;
      }
      if (isDone()) { // The call has released the memory of its request.
        fail(KvError.REQUEST_CANCELED.exception());
        return;
      }
      leaderTerm = retries.leaderTerm();
      var _ = attempt().whenComplete(this);
    }

    /**
     * Starts an attempt after a wait. Raft gives each attempt a whole timeout, so the request needs its own timer from now on.
     * The timer fires slightly after the deadline, because a rejection of the last attempt would tell the client that nothing has
     * happened.
     */
    void resume() {
      if (!hasTimer) {
        hasTimer = true;
        retries.unlessDone(
            this,
            remainingNanos() + BACKOFF.max().toNanos(),
            () -> completeExceptionally(KvError.TIMEOUT.exception()));
      }
      run();
    }

    /** @param errorWithoutLeader the error if this member has no leader at the deadline */
    void onRejected(RejectReason reason, KvError errorWithoutLeader) {
      Optional<KvError> error = errorFor(reason);
      if (error.isPresent()) {
        fail(error.get().exception());
        return;
      }
      KvError errorAtTimeout =
          reason == RejectReason.NO_LEADER ? errorWithoutLeader : KvError.TIMEOUT;
      if (needsNewLeader(reason)) {
        retry(BACKOFF.max().toNanos(), leaderTerm, errorAtTimeout);
      } else {
        retry(BACKOFF.pause(backoffs++).toNanos(), NO_TERM, errorAtTimeout);
      }
    }

    /** @param term a leader of a later term ends the pause */
    void retry(long pauseNanos, long term, KvError errorAtTimeout) {
      long remainingNanos = remainingNanos();
      if (remainingNanos <= 0) {
        fail(errorAtTimeout.exception());
      } else {
        Duration pause = Duration.ofNanos(Math.min(pauseNanos, remainingNanos));
        var _ = retries.pause(pause, term).thenRun(this::resume);
      }
    }

    long remainingNanos() {
      return startNanos + limits.timeout().toNanos() - runtime.nanoTime();
    }

    void onFailure(Throwable failure) {
      Throwable cause = KvException.unwrap(failure);
      fail(cause instanceof NodeStoppedException ? KvError.SERVER_STOPPED.exception() : cause);
    }

    void fail(Throwable cause) {
      completeExceptionally(cause);
    }
  }

  private final class Proposal<T> extends Request<Outcome<KvResult>, T>
      implements AdmissionControl.Checked {
    private final KvCommand.BodyCase kind;
    private final Bytes command;
    private final Function<KvResult, T> response;
    private ProposalWindow.@Nullable Ticket ticket;
    private @Nullable Runnable freeReservation;

    /** Null unless the admission control waits for it. */
    private @Nullable CompletableFuture<Void> settled;

    Proposal(KvCommand.BodyCase kind, Bytes command, Function<KvResult, T> response) {
      this.kind = kind;

      this.command = command;
      this.response = response;
    }

    @Override
    public CompletableFuture<Void> outcome() {
      if (settled == null) {
        settled = new CompletableFuture<>();
      }
      return settled;
    }

    private void settle() {
      if (settled != null) {
        settled.complete(null);
      }
    }

    void start(Optional<KvError> refusal) {
      freeReservation = refusal.isPresent() ? null : reserved.tryReserve(kind);
      if (refusal.isPresent()
          || (freeReservation == null && pending.sum() >= limits.proposalsMax())) {
        settle();
        completeExceptionally(refusal.orElse(KvError.TOO_MANY_REQUESTS).exception());
      } else {
        pending.increment();
        if (command.size() < limits.largeBytes() || enterWindow()) {
          run();
        }
      }
    }

    /**
     * Returns true if the {@link ProposalWindow} admits the command now, and false if it must wait. A waiting command is rejected
     * when only a quarter of its timeout is left, because it would then just time out in the log.
     */
    private boolean enterWindow() {
      ProposalWindow.Ticket own = new ProposalWindow.Ticket(command.size(), this::resume);
      ticket = own;
      if (window.enter(own)) {
        return true;
      }
      Runnable giveUp =
          () -> {
            if (window.withdraw(own)) {
              ticket = null;
              fail(
                  (isCancelled() ? KvError.REQUEST_CANCELED : KvError.TOO_MANY_REQUESTS)
                      .exception());
            }
          };
      retries.unlessDone(this, remainingNanos() - limits.timeout().toNanos() / 4, giveUp);
      var _ = whenComplete((result, cancelled) -> giveUp.run());
      return false;
    }

    private void release(boolean isCommitted) {
      pending.decrement();
      if (freeReservation != null) {
        freeReservation.run();
      }
      if (ticket != null) {
        window.leave(ticket, isCommitted);
      }
    }

    @Nullable Void onCheckFailed(Throwable failure) {
      settle();
      completeExceptionally(KvException.unwrap(failure));
      return null;
    }

    @Override
    CompletableFuture<Outcome<KvResult>> attempt() {
      return freeReservation != null ? replica.proposeUrgent(command) : replica.propose(command);
    }

    @Override
    public void accept(Outcome<KvResult> outcome, Throwable failure) {
      if (failure != null) {
        onFailure(failure);
        return;
      }
      switch (outcome) {
        case Outcome.Committed<KvResult> committed -> onCommitted(committed.result());
        case Outcome.Rejected<KvResult> rejected
            when freeReservation != null && rejected.reason() == RejectReason.OVERLOADED ->
            retry(BACKOFF.first().toNanos(), NO_TERM, KvError.TOO_MANY_REQUESTS);
        case Outcome.Rejected<KvResult> rejected ->
            onRejected(rejected.reason(), KvError.NOT_PROPOSED);
        case Outcome.Refused<KvResult> refused ->
            fail(new CallException(KvError.Code.FAILED_PRECONDITION, "balsa: " + refused.reason()));
        case Outcome.Unknown<KvResult> _ -> fail(KvError.TIMEOUT.exception());
      }
    }

    private void onCommitted(KvResult result) {
      Failpoints.at(KvFailpoint.ANSWER_BEFORE);
      release(true);
      settle();
      T value;
      try {
        value = response.apply(result);
      } catch (RuntimeException | Error e) {
        completeExceptionally(e);
        return;
      }
      complete(value);
    }

    @Override
    void fail(Throwable cause) {
      release(false);
      if (settled != null) {
        settled.completeExceptionally(cause);
      }
      if (!is(cause, KvError.REQUEST_CANCELED)) {
        failed.increment();
      }
      super.fail(cause);
    }
  }

  private final class Repetition<T> extends Request<T, T> {
    private final Duration pause;
    private final Supplier<CompletableFuture<T>> attempts;

    Repetition(Duration pause, Supplier<CompletableFuture<T>> attempts) {
      this.pause = pause;
      this.attempts = attempts;
    }

    @Override
    CompletableFuture<T> attempt() {
      return attempts.get();
    }

    @Override
    public void accept(T result, Throwable failure) {
      if (failure == null) {
        complete(result);
      } else if (KvException.unwrap(failure) instanceof TryAgainException again) {
        retry(pause.toNanos(), NO_TERM, again.errorAtTimeout);
      } else {
        onFailure(failure);
      }
    }
  }

  private final class Barrier extends Request<Long, Void> {
    private final KvError errorWithoutLeader;
    private final @Nullable Executor loop;

    Barrier(KvError errorWithoutLeader, @Nullable Executor loop) {
      this.errorWithoutLeader = errorWithoutLeader;
      this.loop = loop;
    }

    @Override
    CompletableFuture<Long> attempt() {
      return loop == null ? replica.readBarrier() : replica.readBarrier(loop);
    }

    @Override
    public void accept(Long index, Throwable failure) {
      if (failure == null) {
        countIfSlow();
        complete(null);
      } else if (KvException.unwrap(failure) instanceof ReadFailedException rejected) {
        onRejected(rejected.reason(), errorWithoutLeader);
      } else {
        onFailure(failure);
      }
    }

    @Override
    void fail(Throwable cause) {
      countIfSlow();
      failedReads.increment();
      super.fail(cause);
    }

    private void countIfSlow() {
      if (runtime.nanoTime() - startNanos > SLOW_READ_NANOS) {
        slowReads.increment();
      }
    }
  }
}
