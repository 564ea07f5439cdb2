package io.balsa.kv.lease;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.request.Replica;
import io.balsa.kv.state.LeaseView;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.NodeStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease renewals that wait for their read barrier or their permission check. While the state machine lags, a renewal is
 * admitted without waiting for it if no unapplied committed command affects that renewal (decision 72). Confined to the lessor's
 * lane, except for {@link #add}.
 */
final class WaitingRenewals {
  /*
   * A round takes the waiting renewals, confirms the leadership, and reads the log from the applied index to the read
   * index. If none of these commands affects a renewal, the applied state gives the answer of the state at the read index.
   */
  private static final Logger LOG = LoggerFactory.getLogger(WaitingRenewals.class);

  private final Replica replica;
  private final LeaseView leases;
  private final Executor lane;
  private final Listener lessor;
  private final ApplyBacklog backlog = new ApplyBacklog();

  /** The waiting renewals, oldest first, each with the {@link #period} in which it arrived. Guarded by its own monitor. */
  private final Map<Renewal, Long> waiting = new LinkedHashMap<>();

  /** The number of the current period. A period ends each time {@link #tick} returns true. Guarded by {@link #waiting}. */
  private long period;

  /** Whether a {@link #tick} in the current {@link #period} has found that the state machine makes enough progress for renewals. */
  private boolean hasProgress;

  /** The applied index at the previous tick. */
  private long appliedIndex;

  /**
   * The index that the state machine must apply so as not to count as behind: the end of the log at the latest tick at which it
   * wasn't behind.
   */
  private long timedIndex;

  private volatile boolean isBehind;
  private boolean isInRound;
  private boolean isRoundDue;

  /**
   * @param admitted completes with the confirmed term once the renewal is permitted; empty if the lease is already known
   *     not to exist
   */
  record Renewal(
      long id,
      String user,
      Supplier<CompletableFuture<Void>> permission,
      CompletableFuture<OptionalLong> admitted) {}

  /** Is told of the renewals and checkpoints that are handled ahead of a lagging state machine. Called on the lessor's lane. */
  interface Listener {
    /** Called before a renewal of this lease is admitted without waiting for the state machine to apply all committed entries. */
    void beforeRenewal(long term, LeaseRecord lease, boolean mayGetDeadline);

    void onCommitted(LeaseDeadlines checkpoint);
  }

  WaitingRenewals(Replica replica, LeaseView leases, Executor lane, Listener lessor) {
    this.replica = replica;
    this.leases = leases;
    this.lane = lane;
    this.lessor = lessor;
  }

  /** Adds a renewal until it is admitted or fails. Thread-safe. */
  void add(Renewal renewal) {
    if (renewal.admitted().isDone()) {
      return;
    }
    synchronized (waiting) {
      waiting.put(renewal, period);
    }
    var _ =
        renewal
            .admitted()
            .whenComplete((term, failure) -> {
              synchronized (waiting) {
                waiting.remove(renewal);
              }
            });
    if (isBehind) {
      lane.execute(this::startRound);
    }
  }

  /**
   * Returns whether all renewals can succeed: the state machine makes progress, and no renewal still waits that arrived before
   * this method last returned true. If the state machine lags, starts a ReadIndex round to admit the waiting renewals.
   *
   * @param awaitsCheckpoint whether a renewal waits for the commit of a checkpoint
   */
  boolean tick(boolean awaitsCheckpoint) {
    NodeStatus status = replica.status();
    if (!status.isLeader()) {
      // Fail the waiting renewals. Their barrier may wait for a stalled state machine, while the
      // next leader could answer them.
      snapshot()
          .forEach(renewal ->
              renewal.admitted().completeExceptionally(KvError.LEADER_CHANGED.exception()));
    }

    // Take the minimum, because the entry at timedIndex may have been truncated.
    isBehind = status.appliedIndex() < Math.min(timedIndex, status.lastIndex());

    if (!isBehind) {
      timedIndex = status.lastIndex();

    } else if (awaitsCheckpoint || !snapshot().isEmpty()) {
      startRound();
    }
    // A state machine that is behind but still applies entries counts as progress, unless a renewal
    // needs a checkpoint. Slow commits and long queues delay only such renewals.
    boolean isApplying =
        status.appliedIndex() > appliedIndex || status.appliedIndex() >= status.commitIndex();
    appliedIndex = status.appliedIndex();
    hasProgress |= !isBehind || (isApplying && !awaitsCheckpoint);
    return hasProgress && tryEndPeriod();
  }

  /** Increments {@link #period} and returns true, unless a renewal that arrived in an earlier period still waits. */
  private boolean tryEndPeriod() {
    synchronized (waiting) {
      if (!waiting.isEmpty() && waiting.values().iterator().next() < period) {
        return false;
      }
      period++;
    }
    hasProgress = false;
    return true;
  }

  private List<Renewal> snapshot() {
    synchronized (waiting) {
      return List.copyOf(waiting.keySet());
    }
  }

  private void startRound() {
    isRoundDue = isInRound;
    NodeStatus before = replica.status();
    if (isInRound || !before.isLeader()) {
      return;
    }
    isInRound = true;
    List<Renewal> renewals = snapshot();
    var _ =
        replica
            .readIndex(lane)
            .thenComposeAsync(this::readBacklog, lane)
            .thenComposeAsync(read -> admit(renewals, before.term()), lane)
            .whenCompleteAsync((done, failure) -> endRound(failure), lane);
  }

  private void endRound(@Nullable Throwable failure) {
    isInRound = false;
    if (failure != null) {
      LOG.debug("a renewal must wait for the state machine: {}", failure.toString());
    }
    if (isRoundDue) {
      startRound();
    }
  }

  private CompletableFuture<Void> readBacklog(long readIndex) {
    backlog.onApplied(replica.status().appliedIndex());
    if (backlog.nextIndex() > readIndex) {
      return CompletableFuture.completedFuture(null);
    }
    return replica
        .readCommittedLog(backlog.nextIndex())
        .thenComposeAsync(
            batch -> {
              backlog.add(batch, leases.needsPermissions(), lessor::onCommitted);
              return readBacklog(readIndex);
            },
            lane);
  }

  /**
   * Admits the permitted renewals that no unapplied command affects. A renewal without permission keeps waiting, because an
   * unapplied command may give the permission.
   */
  private CompletableFuture<Void> admit(List<Renewal> renewals, long term) {
    NodeStatus after = replica.status();
    if (!after.isLeader() || after.term() != term) {
      throw KvError.LEADER_CHANGED.exception();
    }
    return CompletableFuture.allOf(
        renewals.stream()
            .filter(renewal -> !renewal.admitted().isDone())
            .filter(renewal -> !backlog.mayPreventRenewal(renewal.id(), renewal.user()))
            .map(renewal ->
                CompletableFuture.completedFuture(renewal.permission())
                    .thenCompose(Supplier::get)
                    .thenRunAsync(() -> admit(renewal, term), lane))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void admit(Renewal renewal, long term) {
    Optional<LeaseRecord> found = leases.lookup(renewal.id());
    if (!backlog.mayGrant(found)) {
      found.ifPresent(lease -> lessor.beforeRenewal(term, lease, backlog.maySetDeadlines()));
      renewal.admitted().complete(found.isPresent() ? OptionalLong.of(term) : OptionalLong.empty());
    }
  }
}
