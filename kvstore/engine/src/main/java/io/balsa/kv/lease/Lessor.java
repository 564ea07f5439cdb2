package io.balsa.kv.lease;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.LeaseExpire;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.request.Replica;
import io.balsa.kv.rpc.ConcurrencyLimit;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.LeaseView;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.failpoint.Failpoints;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the expiry of leases while this member leads. {@link #onStatus} starts and stops the tracking when the
 * leadership changes. {@link #tick} proposes to revoke expired leases and to checkpoint the deadlines of idle
 * leases.
 *
 * <p>Thread-safe and non-blocking. The lock that guards the deadlines is never held during calls to other components.
 * Futures complete on Raft's threads; longer tasks run on an executor.
 */
public final class Lessor implements ApplyListener {
  /*
   * Guarantee: a lease doesn't expire before its full TTL has passed since the grant and since the
   * arrival of the latest successful renewal request.
   *
   * Within a term, the leader's monotonic clock provides this guarantee. It stands still while
   * renewals may be unable to succeed (`RunningClock`).
   *
   * Three rules preserve the guarantee when the leader changes:
   *
   *   1. A new leader restarts every replicated lease with its full TTL plus an election timeout,
   *      after applying the first entry of its term. The new leader's state then includes every
   *      grant and revocation that was committed in earlier terms.
   *   2. A renewal is answered only after a heartbeat round that started after the request arrived
   *      (`LeadershipConfirmation`). etcd has no such round. In etcd, a leader that was paused and
   *      replaced can therefore promise a full TTL, although the new leader expires the lease
   *      earlier. The round proves that no new leader had been elected when the request arrived.
   *      Any leader that is elected afterwards therefore sets a deadline that is later than the
   *      promised one. The round needs no disk write, and all waiting renewals share it.
   *   3. An expiry or checkpoint entry contains the term in which it was proposed, and has no
   *      effect if it is appended in a different term. This prevents etcd #15247: a leader that had
   *      hung in fdatasync resumed and revoked all leases.
   *
   * These entries also name the incarnation of each lease, because its id can be revoked and granted
   * again while they are in flight. Only the notifications of the apply thread add and remove
   * leases. They precede the end of a heartbeat round, so a request finds every lease in the queue.
   *
   * Rule 1 alone would keep an abandoned lease alive while leaders keep changing. A checkpoint
   * therefore replicates the deadline of an idle lease, and later leaders use it instead of the full
   * TTL. The deadline refers to the lease clock, which each leader continues from the last value in
   * the log. That value was read before the leader applied it, so the lease clock never runs faster
   * than the leaders' clocks. A renewal is answered only when the lease has no checkpoint, either
   * committed or in flight. Without a checkpoint, a renewal doesn't write to the log.
   *
   * During a long command, renewals overtake the state machine (`WaitingRenewals`). A new leader then
   * adopts their leases one by one, and a checkpoint counts as soon as it is committed.
   */
  private static final Logger LOG = LoggerFactory.getLogger(Lessor.class);

  /**
   * How many ticks the {@link RunningClock}, by which leases expire, keeps running after the last tick at which all renewals
   * could succeed.
   */
  private static final int GRACE_TICKS = 3;

  /** The number of leases that {@link #sortByExpiry} reads before it releases the lock for other threads. */
  private static final int LOCK_BATCH = 1000;

  private static final int AWAITING_REVOCATION_MAX = 256;

  private final Replica replica;
  private final LeaseView leases;
  private final LeaseConfig config;
  private final RunningClock clock;
  private final Executor background;
  private final LeadershipConfirmation leadership;
  private final WaitingRenewals waiting;
  private final AtomicBoolean hasRefusedRenewal = new AtomicBoolean();
  private final LongAdder expired = new LongAdder();
  private final Object lock = new Object();

  /**
   * Limits the renewals of expired leases that wait for the revocation, because they outlive their calls while revocations are
   * blocked. Beyond the limit, callers retry.
   */
  private final ConcurrencyLimit awaitingRevocation =
      new ConcurrencyLimit(() -> AWAITING_REVOCATION_MAX, KvError.LEADER_CHANGED::exception);

  /** The current term's deadlines; null if this member doesn't lead. {@link #lock} guards the field and its content. */
  private @Nullable LeaseExpiryQueue expiryQueue;

  public record TimeToLive(long remainingSeconds, long grantedSeconds) {}

  /** @param background the lane of {@link #tick}; runs tasks that would block Raft's threads for too long */
  public Lessor(
      Replica replica,
      LeaseView leases,
      LeaseConfig config,
      LongSupplier nanoClock,
      Executor background) {
    this.replica = replica;
    this.leases = leases;
    this.config = config;
    this.background = background;
    this.clock = new RunningClock(nanoClock, config.tick().multipliedBy(GRACE_TICKS));
    this.leadership = new LeadershipConfirmation(replica);
    this.waiting = new WaitingRenewals(replica, leases, background, new BacklogListener());
  }

  private long now() {
    return clock.millis();
  }

  // ---- leadership ----

  /** Must be called after each change of the node's status. Starts or stops the tracking of leases. */
  public void onStatus(NodeStatus status) {
    List<CompletableFuture<Void>> renewals = List.of();
    LeaseExpiryQueue newQueue = null;
    synchronized (lock) {
      boolean isSameTerm =
          expiryQueue != null && status.isLeader() && expiryQueue.term == status.term();
      if (!isSameTerm && expiryQueue != null) {
        renewals = expiryQueue.takeWaitingRenewals();
        expiryQueue = null;
      }
      if (!isSameTerm && status.isLeader()) {
        newQueue = new LeaseExpiryQueue(status.term(), config, now());
        expiryQueue = newQueue;
      }
    }
    renewals.forEach(renewal -> renewal.completeExceptionally(KvError.LEADER_CHANGED.exception()));
    if (newQueue != null) {
      promote(newQueue);
    }
  }

  /** Adds all leases to the queue after a ReadIndex round, so that the entries of earlier terms are applied first. */
  private void promote(LeaseExpiryQueue newQueue) {
    synchronized (lock) {
      if (expiryQueue != newQueue || newQueue.isPromoted() || newQueue.isPromoting) {
        return;
      }
      newQueue.isPromoting = true;
    }
    var _ =
        leadership
            .confirm()
            .thenAcceptAsync(term -> promoteWithLeases(newQueue, term), background)
            .whenComplete((done, failure) -> {
              synchronized (lock) {
                newQueue.isPromoting = false; // After a failure, the next tick retries.
              }
            });
  }

  private void promoteWithLeases(LeaseExpiryQueue newQueue, long confirmedTerm) {
    if (confirmedTerm != newQueue.term) {
      return;
    }
    List<LeaseRecord> records = leases.all();
    long leaseClock = leases.clockMillis();
    synchronized (lock) {
      newQueue.promote(records, leaseClock, now());
    }
    LOG.info(
        "tracking the expiry of {} leases as leader of term {}", records.size(), newQueue.term);
  }

  // ---- applied commands ----

  @Override
  public void onLeaseGranted(LeaseRecord lease, boolean replaces) {
    replace(lease.id(), lease);
  }

  @Override
  public void onLeaseRevoked(long id) {
    replace(id, null);
  }

  /** Stops tracking the lease with this id, and tracks {@code next}, a new grant of the same id, unless it is null. */
  private void replace(long id, @Nullable LeaseRecord next) {
    List<CompletableFuture<Void>> renewals;
    synchronized (lock) {
      if (expiryQueue == null) {
        return;
      }
      if (expiryQueue.isExpired(id)) {
        expired.increment();
      }
      renewals = expiryQueue.remove(id);
      if (next != null) {
        expiryQueue.add(next, now());
      }
    }
    renewals.forEach(renewal -> renewal.complete(null));
  }

  /**
   * Discards the deadlines, so that the next tick loads the leases of the new state. A member can be elected before it has
   * restored a snapshot.
   */
  @Override
  public void onRestored() {
    List<CompletableFuture<Void>> renewals;
    synchronized (lock) {
      if (expiryQueue == null) {
        return;
      }
      renewals = expiryQueue.takeWaitingRenewals();
      expiryQueue = new LeaseExpiryQueue(expiryQueue.term, config, now());
    }
    renewals.forEach(renewal -> renewal.complete(null));
  }

  // ---- requests ----

  /**
   * Renews a lease. Completes with the lease's TTL in seconds, or with 0 if the lease doesn't exist. For an expired
   * lease, completes with 0 after the revocation. Fails with NOT_LEADER or LEADER_CHANGED if this member doesn't lead.
   *
   * @param user the caller's name; empty without authentication
   * @param permission starts a check whose failure prevents the renewal. It is called, possibly several times, when this
   *     member has applied all entries that were committed before this call and could take the permission away
   */
  public CompletableFuture<Long> renew(
      long id, String user, Supplier<CompletableFuture<Void>> permission) {
    CompletableFuture<Long> confirmed = leadership.confirm();
    CompletableFuture<OptionalLong> admitted =
        confirmed.thenCompose(
            term -> permission.get().thenApply(permitted -> OptionalLong.of(term)));
    var _ = admitted.whenComplete((term, failure) -> confirmed.cancel(false));
    waiting.add(new WaitingRenewals.Renewal(id, user, permission, admitted));
    return admitted.thenCompose(term ->
        term.isPresent()
            ? renewAsLeader(id, term.getAsLong())
            : CompletableFuture.completedFuture(0L));
  }

  /** Reports a renewal that this member was too busy to accept. While that continues, no lease expires. */
  void onRenewalRefused() {
    hasRefusedRenewal.set(true);
  }

  private final class BacklogListener implements WaitingRenewals.Listener {
    @Override
    public void beforeRenewal(long term, LeaseRecord lease, boolean mayGetDeadline) {
      synchronized (lock) {
        if (expiryQueue != null && expiryQueue.term == term) {
          expiryQueue.adopt(lease, mayGetDeadline, now());
        }
      }
    }

    @Override
    public void onCommitted(LeaseDeadlines checkpoint) {
      LeaseExpiryQueue queue;
      synchronized (lock) {
        queue = expiryQueue;
      }
      if (queue != null) {
        onCheckpointOutcome(queue, checkpoint, true);
      }
    }
  }

  private CompletableFuture<Long> renewAsLeader(long id, long term) {
    LeaseExpiryQueue queue;
    CompletableFuture<Void> clearedOrEnded;
    synchronized (lock) {
      queue = queueOf(term, id);
      TrackedLease lease = queue.get(id);
      if (lease == null) {
        return CompletableFuture.completedFuture(0L);
      }
      long now = now();
      queue.expireIfOverdue(lease, now);
      if (!lease.isExpired) {
        queue.renew(lease, now);
        if (!lease.isCheckpointed) {
          return CompletableFuture.completedFuture(lease.ttlSeconds);
        }
      }
      clearedOrEnded =
          lease.isExpired
              ? awaitingRevocation.admit(lease::addWaitingRenewal)
              : lease.addWaitingRenewal();
    }
    background.execute(() -> proposeCheckpoint(queue));
    return clearedOrEnded.thenCompose(done -> renewAsLeader(id, term));
  }

  /** @throws io.balsa.kv.api.KvException LEADER_CHANGED if the term has ended or the lease isn't loaded yet */
  private LeaseExpiryQueue queueOf(long term, long id) {
    LeaseExpiryQueue queue = expiryQueue;
    if (queue == null || queue.term != term || !(queue.isPromoted() || queue.hasAdopted(id))) {
      throw KvError.LEADER_CHANGED.exception();
    }
    return queue;
  }

  private static boolean hasTakenEffect(@Nullable Outcome<KvResult> outcome, long term) {
    return outcome instanceof Outcome.Committed<KvResult> committed
        && committed.id().term() == term
        && committed.result() instanceof KvResult.Ok;
  }

  /** The remaining TTL; empty if the lease doesn't exist. Fails like {@link #renew} if this member doesn't lead. */
  public CompletableFuture<Optional<TimeToLive>> timeToLive(long id) {
    return leadership.confirm().thenCompose(term -> timeToLiveAsLeader(id, term));
  }

  private CompletableFuture<Optional<TimeToLive>> timeToLiveAsLeader(long id, long term) {
    synchronized (lock) {
      LeaseExpiryQueue queue = queueOf(term, id);
      TrackedLease lease = queue.get(id);
      if (lease == null) {
        return CompletableFuture.completedFuture(Optional.empty());
      }
      long remaining = Math.max(0, queue.remainingMillis(lease, now()) / 1000);
      return CompletableFuture.completedFuture(
          Optional.of(new TimeToLive(remaining, lease.ttlSeconds)));
    }
  }

  /** Sorts leases by remaining TTL. Returns the list unchanged if this member doesn't lead. */
  public List<LeaseRecord> sortByExpiry(List<LeaseRecord> records) {
    Map<Long, Long> remainingMillis = new HashMap<>();
    for (int from = 0; from < records.size(); from += LOCK_BATCH) {
      int to = Math.min(records.size(), from + LOCK_BATCH);
      synchronized (lock) {
        if (expiryQueue == null) {
          return records;
        }
        for (LeaseRecord record : records.subList(from, to)) {
          TrackedLease lease = expiryQueue.get(record.id());
          if (lease != null) {
            remainingMillis.put(record.id(), expiryQueue.remainingMillis(lease, now()));
          }
        }
      }
    }
    return records.stream()
        .sorted(
            Comparator.comparing(
                record -> remainingMillis.getOrDefault(record.id(), Long.MAX_VALUE)))
        .toList();
  }

  // ---- expiry and checkpoints ----

  /** Proposes due revocations and checkpoints. Must be called on one thread, every {@link LeaseConfig#tick}. */
  public void tick() {
    LeaseExpiryQueue queue;
    boolean isPromoted;
    boolean awaitsCheckpoint;
    synchronized (lock) {
      queue = expiryQueue;
      isPromoted = queue != null && queue.isPromoted();
      awaitsCheckpoint = queue != null && queue.checkpoints.renewed().findAny().isPresent();
    }
    boolean hasRefused = hasRefusedRenewal.getAndSet(false);
    if (waiting.tick(awaitsCheckpoint) && !hasRefused) {
      clock.keepRunning();
    }
    if (queue == null) {
      return;
    }
    proposeCheckpoint(queue);
    if (!isPromoted) {
      promote(queue);
    } else if (leases.mayExpire()) {
      proposeExpiredBatch(queue);
    }
  }

  /** Proposes a checkpoint if one is due. Called only on the lane, so that checkpoints reach the log in their order. */
  private void proposeCheckpoint(LeaseExpiryQueue queue) {
    boolean mayExpire = leases.mayExpire();
    LeaseDeadlines checkpoint;
    synchronized (lock) {
      LeaseDeadlines.Builder next =
          expiryQueue == queue && queue.checkpointInFlight == null
              ? queue.checkpoints.next(now(), mayExpire && queue.isPromoted())
              : null;
      if (next == null) {
        return;
      }
      checkpoint = next.setTerm(queue.term).build();
      queue.checkpointInFlight = checkpoint;
    }
    Failpoints.at(KvFailpoint.LEASE_BEFORE_CHECKPOINT);
    var _ =
        replica
            .proposeUrgent(
                CommandCodec.encode(KvCommand.newBuilder().setLeaseCheckpoint(checkpoint)))
            .whenCompleteAsync(
                (outcome, failure) ->
                    onCheckpointOutcome(queue, checkpoint, hasTakenEffect(outcome, queue.term)),
                background);
  }

  /**
   * Ends the checkpoint in flight, and releases the renewals that waited for it. Ignores a second report: a checkpoint can be
   * found in the log before its proposal completes.
   */
  private void onCheckpointOutcome(
      LeaseExpiryQueue queue, LeaseDeadlines checkpoint, boolean hasEffect) {
    List<CompletableFuture<Void>> renewals;
    synchronized (lock) {
      if (!checkpoint.equals(queue.checkpointInFlight)) {
        return;
      }
      queue.checkpointInFlight = null;
      renewals = queue.checkpoints.onOutcome(hasEffect);
    }
    renewals.forEach(renewal -> renewal.complete(null));
    if (hasEffect) {
      proposeCheckpoint(queue);
    } else {
      LOG.debug("failed to log a lease checkpoint; the next tick retries");
    }
  }

  /** Proposes to revoke expired leases. Only one batch is in flight, which limits the load when many leases expire at once. */
  private void proposeExpiredBatch(LeaseExpiryQueue queue) {
    List<SeenLease> batch;
    synchronized (lock) {
      if (expiryQueue != queue || queue.isExpiring || now() < queue.expiryNotBefore) {
        return;
      }
      batch = queue.expiredBatch(now());
      if (batch.isEmpty()) {
        return;
      }
      queue.isExpiring = true;
    }
    // Confirms the leadership without waiting for the state machine, which checks the batch itself.
    var _ =
        replica
            .readIndex(background)
            .thenCompose(index -> proposeExpiry(queue, batch))
            .whenCompleteAsync(
                (outcome, failure) -> onExpiryOutcome(queue, outcome, failure), background);
  }

  private CompletableFuture<Outcome<KvResult>> proposeExpiry(
      LeaseExpiryQueue queue, List<SeenLease> batch) {
    NodeStatus status = replica.status();
    if (!status.isLeader() || status.term() != queue.term) {
      return CompletableFuture.failedFuture(KvError.LEADER_CHANGED.exception());
    }
    Failpoints.at(KvFailpoint.LEASE_BEFORE_EXPIRY);
    LeaseExpire expire = LeaseExpire.newBuilder().addAllLeases(batch).setTerm(queue.term).build();
    return replica.propose(CommandCodec.encode(KvCommand.newBuilder().setLeaseExpire(expire)));
  }

  private void onExpiryOutcome(
      LeaseExpiryQueue queue, @Nullable Outcome<KvResult> outcome, @Nullable Throwable failure) {
    boolean hasEffect = hasTakenEffect(outcome, queue.term);
    synchronized (lock) {
      queue.isExpiring = false;
      queue.expiryNotBefore = hasEffect ? now() : now() + config.expiryPause().toMillis();
    }
    if (outcome instanceof Outcome.Committed) {
      proposeExpiredBatch(queue);
    } else {
      LOG.info("retrying the revocation of expired leases: {}", describe(outcome, failure));
    }
  }

  private static String describe(@Nullable Outcome<KvResult> outcome, @Nullable Throwable failure) {
    if (outcome instanceof Outcome.Rejected<KvResult> rejected) {
      return "it was rejected (" + rejected.reason() + ")";
    } else if (outcome instanceof Outcome.Refused<KvResult> refused) {
      return refused.reason();
    }
    return outcome == null ? String.valueOf(failure) : "its outcome is unknown";
  }

  /** Returns the number of expired leases that were revoked while this member was the leader. */
  long expiredCount() {
    return expired.sum();
  }

  int countUnattended() {
    synchronized (lock) {
      return expiryQueue == null ? 0 : expiryQueue.countUnattended(now());
    }
  }

  /** Returns the number of tracked leases; 0 if this member doesn't lead. */
  public int size() {
    synchronized (lock) {
      return expiryQueue == null ? 0 : expiryQueue.size();
    }
  }
}
