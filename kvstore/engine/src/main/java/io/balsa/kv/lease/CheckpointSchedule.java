package io.balsa.kv.lease;

import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.SeenLease;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the leader of one term writes the lease clock and the deadlines of idle leases to the log (decision 55).
 * One batch is in flight at a time, and is repeated until it takes effect. Times are milliseconds of the leader's own
 * clock unless stated otherwise. Guarded by the {@link Lessor}'s lock.
 */
final class CheckpointSchedule {
  /**
   * The leader writes the replicated lease clock to the log at intervals of its term's age divided by this number, so a stable
   * leader rarely writes.
   */
  private static final int AGE_PER_PAUSE = 4;

  private final LeaseConfig config;

  /** The leases whose deadlines will be written to the log (checkpointed), unless they are renewed first. */
  private final NavigableSet<TrackedLease> scheduled =
      TrackedLease.sortedBy(lease -> lease.checkpointAt);

  /** The leases whose renewals wait until a command has cleared the deadline that was written to the log. */
  private final Set<TrackedLease> renewed = new LinkedHashSet<>();

  /** The changes that were proposed and aren't known to have taken effect, by lease id. */
  private final Map<Long, SeenLease> batch = new LinkedHashMap<>();

  private int checkpointedLeases;
  private boolean isStarted;
  private long startedAt;
  private long clockDueAt;

  /** The replicated lease clock, by which logged deadlines are measured, minus the leader's own clock. */
  private long clockOffset;

  CheckpointSchedule(LeaseConfig config) {
    this.config = config;
  }

  /** Starts this term's lease clock, by which logged deadlines are measured, at the value that earlier leaders have replicated. */
  void start(long leaseClock, long now) {
    clockOffset = leaseClock - now;
    isStarted = true;
    startedAt = now;
    clockDueAt = now;
  }

  long toLocalTime(long leaseClock) {
    return leaseClock - clockOffset;
  }

  void add(TrackedLease lease, long now) {
    // The batch in flight may already contain this lease: a new leader can load and checkpoint a
    // lease before the apply thread reports its grant.
    SeenLease proposed = batch.get(lease.id);
    lease.isCheckpointed |= proposed != null && proposed.getGrantIndex() == lease.grantIndex;
    if (lease.isCheckpointed) {
      checkpointedLeases++;
    } else {
      schedule(lease, now);
    }
  }

  void onRenewal(TrackedLease lease, long now) {
    if (lease.isCheckpointed) {
      renewed.add(lease);
    } else {
      schedule(lease, now);
    }
  }

  private void schedule(TrackedLease lease, long now) {
    scheduled.remove(lease);
    lease.checkpointAt = lease.isInherited ? now : now + config.checkpointInterval().toMillis();
    if (lease.checkpointAt + 1 < lease.deadline) {
      scheduled.add(lease);
    }
  }

  void remove(TrackedLease lease) {
    scheduled.remove(lease);
    renewed.remove(lease);
    if (lease.isCheckpointed) {
      checkpointedLeases--;
    }
  }

  Stream<TrackedLease> renewed() {
    return renewed.stream();
  }

  /**
   * Returns the command to propose, without its term; null if none is due. {@link #onOutcome} must precede the next call.
   *
   * @param mayExpire if false, only renewals cause a command
   */
  LeaseDeadlines.@Nullable Builder next(long now, boolean mayExpire) {

    if (batch.isEmpty()) {
      renewed()
          .limit(config.checkpointBatchMax())
          .forEach(lease -> batch.put(lease.id, lease.seen().build()));
      if (mayExpire) {
        addDueDeadlines(now);
      }
    }
    boolean isClockDue = mayExpire && checkpointedLeases > 0 && now >= clockDueAt;
    if (batch.isEmpty() && !isClockDue) {
      return null;
    }

    long pause = Math.max(config.tick().toMillis() / 2, (now - startedAt) / AGE_PER_PAUSE);
    clockDueAt = now + Math.min(pause, config.checkpointInterval().toMillis());
    // Subtract 1 ms, because truncation to milliseconds could otherwise advance the lease clock by
    // up to 1 ms in each term.
    return LeaseDeadlines.newBuilder()
        .setClockMillis(isStarted ? now + clockOffset - 1 : 0)
        .addAllLeases(batch.values());
  }

  private void addDueDeadlines(long now) {
    while (batch.size() < config.checkpointBatchMax()
        && !scheduled.isEmpty()
        && scheduled.first().checkpointAt <= now) {
      TrackedLease lease = scheduled.first();
      scheduled.remove(lease);
      lease.isCheckpointed = true;
      checkpointedLeases++;
      // Log the deadline without the election timeout that this leader has added, because the next
      // leader adds it again.
      long extension = lease.isInherited ? config.electionTimeout().toMillis() : 0;
      batch.put(
          lease.id,
          lease.seen().setDeadlineMillis(lease.deadline - extension + clockOffset).build());
    }
  }

  /** Ends the proposal in flight, and returns the renewals whose checkpoints it has cleared. */
  List<CompletableFuture<Void>> onOutcome(boolean hasTakenEffect) {

    List<CompletableFuture<Void>> renewals = new ArrayList<>();
    if (hasTakenEffect) {
      for (TrackedLease lease : renewed().takeWhile(this::isClearedByBatch).toList()) {
        remove(lease);
        lease.isCheckpointed = false;
        renewals.addAll(lease.takeWaitingRenewals());
      }
      batch.clear();
    }
    return renewals;
  }

  private boolean isClearedByBatch(TrackedLease lease) {
    return lease.seen().build().equals(batch.get(lease.id));
  }
}
