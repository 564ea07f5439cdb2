package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Call;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.command.TicketClaim;
import io.balsa.kv.watch.WatchHub;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's call that joins a {@link LockQueue} and completes when the client holds the lock.
 *
 * <p>The steps run one after another, so the fields need no lock. The response can be cancelled on any thread.
 */
final class LockQueueCall<T> {
  private static final Logger log = LoggerFactory.getLogger(LockQueueCall.class);

  /** The TTL of the lease that is granted if the client specifies no lease, as in etcd. This lease is never renewed. */
  private static final long SESSION_TTL_SECONDS = 60;

  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /*
   * Calls with the same lease share a key, and each of them has a claim on it. The state machine
   * stores the claims, because the commands of an abandoned call and its repetition can reach the
   * log in any order. A key that remains in the queue blocks all clients behind it.
   *
   *   success                 keeps its claim: the client holds the lock
   *   cancelled or failed     withdraws its claim, and deletes the key if no claim remains
   *   member stops            withdraws its claim, but keeps the key: a retry on another member
   *                           finds the same ticket
   *
   * If the call was granted its own lease, it deletes the key by revoking this lease. If the
   * revocation fails, the key remains until the lease expires.
   */
  private final LockQueue queue;
  private final Call call;
  private final WatchHub hub;
  private final Options options;
  private final Function<Grant, T> toResponse;
  private final CompletableFuture<T> response = new CompletableFuture<>();
  private final CompletableFuture<Void> cleanedUp = new CompletableFuture<>();

  /** The lease granted for this call; 0 before the grant, or if the client specified a lease. */
  private long grantedLease;

  /**
   * The command part that unregisters this call as a user of its key in the queue, to propose if the call gives up; null if the
   * call is certainly not registered.
   */
  private @Nullable TicketClaim withdrawal;

  /** Ends the present step, if that could otherwise outlast the call. */
  private volatile Runnable cancelStep = () -> {};

  /**
   * The parameters of a call.
   *
   * @param lease the client's lease; 0 to grant a lease for the call
   * @param updatesValue whether to update the value if the lease already has a ticket
   * @param lostError the error with which the call fails if its ticket is deleted while it is waiting
   */
  record Options(long lease, ByteString value, boolean updatesValue, KvError lostError) {}

  /**
   * The ticket and the lease with which a successful call holds the lock.
   *
   * @param joinHeader the response header of the transaction that joined the queue
   * @param grantHeader the response header of the step that acquired the lock: joining the queue, or the read after the
   *     last wait
   */
  record Grant(
      LockTicket ticket, long lease, ResponseHeader joinHeader, ResponseHeader grantHeader) {}

  private record Candidate(LockTicket ticket, long lease, ResponseHeader joinHeader) {}

  LockQueueCall(
      LockQueue queue, Call call, WatchHub hub, Options options, Function<Grant, T> toResponse) {
    this.queue = queue;
    this.call = call;
    this.hub = hub;
    this.options = options;
    this.toResponse = toResponse;
  }

  /** Starts the call. The returned future must be cancelled when the client cancels the call. */
  CompletableFuture<T> start() {
    var _ = response.whenComplete((value, failure) -> onEnded(failure));
    if (queue.kv().abandoned().isFull()) {
      fail(KvError.TOO_MANY_REQUESTS.exception());
    } else if (options.lease() != 0) {
      join(options.lease());
    } else {
      // The lease id is stored even if the client has cancelled the call, so that the lease is
      // revoked.
      then(
          queue.kv().grantLease(SESSION_TTL_SECONDS).thenApply(id -> grantedLease = id),
          this::join);
    }
    return response;
  }

  private void join(long lease) {
    TicketClaim claim = queue.newClaim(lease);
    then(
        queue
            .join(claim, options.value())
            .whenComplete((entry, failure) -> remember(claim, failure)),
        joined -> joined.ifPresentOrElse(entry -> onJoined(entry, lease), () -> join(lease)));
  }

  /**
   * Prepares {@link #withdrawal} after an attempt to join the queue, unless the attempt was refused. A failed attempt may have
   * taken effect and only lost its response.
   */
  private void remember(TicketClaim claim, @Nullable Throwable failure) {
    if (failure == null || !(KvException.unwrap(failure) instanceof KvException)) {
      withdrawal = claim.toBuilder().setAction(TicketClaim.Action.WITHDRAW).build();
    } else if (is(KvError.TIMEOUT, failure)) {
      withdrawal = claim.toBuilder().setAction(TicketClaim.Action.ABORT).build();
    }
  }

  private void onJoined(LockQueue.Entry entry, long lease) {
    Candidate candidate = new Candidate(entry.ticket(), lease, entry.header());
    if (options.updatesValue() && !entry.value().equals(options.value())) {
      updateValue(candidate);
    } else {
      checkPosition(candidate);
    }
  }

  private void updateValue(Candidate candidate) {
    then(
        queue.updateValue(candidate.ticket(), candidate.lease(), options.value()),
        updated -> {
          if (updated.getSucceeded()) {
            checkPosition(candidate);
          } else {
            failLost();
          }
        });
  }

  /** Reads the call's position in the lock's queue from local state, which already contains the call's key and all keys before it. */
  private void checkPosition(Candidate candidate) {
    then(
        untilEnd(
            queue
                .kv()
                .readApplied(
                    call, (view, memory) -> queue.positionOf(candidate.ticket(), view, memory))),
        position -> onPosition(candidate, position, candidate.joinHeader()));
  }

  /**
   * Reads the call's position in the queue again. The read is linearizable, because another member may already have confirmed the
   * deletion of the call's key.
   */
  private void recheckPosition(Candidate candidate) {
    then(
        untilEnd(
            queue
                .kv()
                .readLinearizable(
                    call, (view, memory) -> queue.positionOf(candidate.ticket(), view, memory))),
        position -> onPosition(candidate, position, queue.kv().headerAt(position.revision())));
  }

  /** Cancels the read when the call ends. A read that waits for the memory of an ended call would never complete. */
  private <S> CompletableFuture<S> untilEnd(CompletableFuture<S> read) {
    cancelAtEnd(() -> read.cancel(false));
    return read;
  }

  private void cancelAtEnd(Runnable cancel) {
    cancelStep = cancel;
    if (response.isDone()) {
      cancel.run(); // The call has ended before the field was set.
    }
  }

  private void onPosition(Candidate candidate, LockQueue.Position position, ResponseHeader now) {
    if (!position.exists()) {
      failLost();
    } else if (position.previous().isPresent()) {
      waitForDeletion(candidate, position.previous().get(), position.revision() + 1);
    } else {
      Grant grant = new Grant(candidate.ticket(), candidate.lease(), candidate.joinHeader(), now);
      if (!response.complete(toResponse.apply(grant))) {
        cleanUp(KvError.REQUEST_CANCELED.exception());
      }
    }
  }

  /**
   * Waits until the preceding key or the call's own key is deleted. Each client watches only its direct predecessor, so
   * a release wakes up a single waiter. The call's own key is deleted if its lease expires.
   */
  private void waitForDeletion(Candidate candidate, ByteString previous, long fromRevision) {
    call.memory().clear();
    LocalWatch watch =
        LocalWatch.ofDeletion(hub, List.of(previous, candidate.ticket().key()), fromRevision);
    var deletion = watch.open();
    cancelAtEnd(watch::cancel);
    then(deletion, deleted -> recheckPosition(candidate));
  }

  private void onEnded(@Nullable Throwable failure) {
    if (failure != null) {
      queue.kv().abandoned().add(queue.name().size() + options.value().size(), cleanedUp);
    }
    cancelStep.run();
  }

  private <S> void then(CompletableFuture<S> step, Consumer<S> next) {
    var _ =
        step.whenComplete((done, failure) -> {
          if (failure != null) {
            fail(failure);
          } else if (response.isDone()) {
            fail(KvError.REQUEST_CANCELED.exception());
          } else {
            runCatching(() -> next.accept(done));
          }
        });
  }

  private void runCatching(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error e) {
      fail(e); // Without a response, the client would wait forever.
    }
  }

  private void failLost() {
    withdrawal = null;
    fail(options.lostError().exception());
  }

  private void fail(Throwable failure) {
    cleanUp(failure);
    response.completeExceptionally(LockErrors.withoutCode(failure));
  }

  private void cleanUp(Throwable reason) {
    TicketClaim claim = withdrawal;
    withdrawal = null;
    if (grantedLease != 0) {
      release(
          () -> queue.kv().forCleanup().revokeLease(grantedLease),
          "lease " + Long.toHexString(grantedLease));
    } else if (claim != null) {
      release(
          () -> queue.leave(claim, !is(KvError.SERVER_STOPPED, reason)),
          "key \"" + TextFormat.escapeBytes(claim.getKey()) + '"');
    } else {
      cleanedUp.complete(null);
    }
  }

  private static boolean isTemporary(Throwable failure) {
    return is(KvError.NOT_PROPOSED, failure)
        || is(KvError.TOO_MANY_REQUESTS, failure)
        || is(KvError.TIMEOUT, failure);
  }

  private static boolean is(KvError error, Throwable failure) {
    return KvException.unwrap(failure) instanceof KvException kv && kv.error() == error;
  }

  /** Repeats an idempotent command while there is no leader, the leader is overloaded, or the outcome is unknown. */
  private void release(Supplier<CompletableFuture<?>> removal, String what) {
    var _ =
        removal
            .get()
            .whenComplete((result, failure) -> {
              if (failure != null && isTemporary(failure)) {
                var _ = queue.kv().pause(RETRY_PAUSE).thenRun(() -> release(removal, what));
                return;
              }
              cleanedUp.complete(null);
              if (failure != null && !is(KvError.SERVER_STOPPED, failure)) {
                log.warn(
                    "failed to release {}; other clients can't acquire the lock until the lease"
                        + " expires: {}",
                    what,
                    failure.toString());
              }
            });
  }
}
