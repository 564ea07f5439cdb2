package io.balsa.raft.protocol;

import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.protocol.log.PendingWrites;
import java.time.Duration;
import java.util.Optional;

/** Tells whether this node makes progress with all the work that a leader needs (trap L16, decision 72). */
final class LocalHealth {
  /** The number of election timeouts after a reported stall in which a node doesn't offer to lead. */
  private static final int RECOVERY_TIMEOUTS = 5;

  /**
   * The maximum time, in election timeouts, by which slow writes extend a timer ({@link #allowanceNanos}). Without a limit, long
   * timers would remain after the disk has recovered.
   */
  private static final int ALLOWANCE_TIMEOUTS_MAX = 30;

  private final PendingWrites writes;
  private final long timeoutNanos;
  private Optional<Stall.Kind> reported = Optional.empty();
  private long reportedAt;
  private long recoveredAt;

  LocalHealth(PendingWrites writes, long electionTimeoutNanos, long now) {
    this.writes = writes;
    this.timeoutNanos = electionTimeoutNanos;
    this.recoveredAt = now;
  }

  /** Records a stall that the driver has detected; empty if there is none, or it has ended. */
  void report(Optional<Stall.Kind> stall, long now) {
    if (reported.isPresent()) {
      recoveredAt = now + RECOVERY_TIMEOUTS * timeoutNanos;
    } else {
      reportedAt = now;
    }
    reported = stall;
  }

  Optional<Stall.Kind> stall(long now) {
    return logWriteStall(now).isPresent() ? Optional.of(Stall.Kind.LOG_WRITE) : reported;
  }

  /** Returns how long writes have been pending without any completing; empty if that is less than an election timeout. */
  Optional<Duration> logWriteStall(long now) {
    long nanos = pendingNanos(now);
    return nanos >= timeoutNanos ? Optional.of(Duration.ofNanos(nanos)) : Optional.empty();
  }

  private long pendingNanos(long now) {
    return now - writes.stalledSince().orElse(now);
  }

  /**
   * Returns a lower bound for the duration of the current stall. A stall has already lasted an election timeout when the driver
   * reports it.
   */
  long stalledNanos(long now) {
    return Math.max(pendingNanos(now), reported.isPresent() ? now - reportedAt + timeoutNanos : 0);
  }

  /** Returns the duration of the slowest recent write, including the one in flight. */
  long writeNanos(long now) {
    return Math.max(
        pendingNanos(now), writes.times().slowestNanos(now - RECOVERY_TIMEOUTS * timeoutNanos));
  }

  /**
   * Returns the time by which to extend a timeout that covers this many consecutive writes, if all disks are as fast as this
   * node's.
   */
  long allowanceNanos(int writeCount) {
    return Math.min(
        writeCount * writes.times().fastestNanos(), ALLOWANCE_TIMEOUTS_MAX * timeoutNanos);
  }

  /** Returns whether the log is stalled for longer than the usual speed of its disk explains. */
  boolean isLogHung(long now) {
    return pendingNanos(now) >= Math.max(timeoutNanos, allowanceNanos(LeadershipTransfer.WRITES));
  }

  /**
   * Returns whether the driver has reported a stall, or the log {@linkplain #isLogHung hangs}, so that this node couldn't serve
   * as the leader. A disk that is merely slow doesn't count, because the other disks may be no faster.
   */
  boolean isHung(long now) {
    return reported.isPresent() || isLogHung(now);
  }

  /**
   * Returns whether this node is stalled or has just recovered. The grace period keeps nodes that stall in turn from passing the
   * leadership back and forth.
   */
  boolean isSuspect(long now) {
    return stall(now).isPresent() || now - recoveredAt < 0;
  }
}
