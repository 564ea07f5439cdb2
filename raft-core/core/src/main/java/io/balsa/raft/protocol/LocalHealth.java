package io.balsa.raft.protocol;

import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.protocol.log.PendingWrites;
import java.time.Duration;
import java.util.Optional;

/** Tells whether this node makes progress with all the work that a leader needs (trap L16, decision 72). */
final class LocalHealth {
  /** The number of election timeouts after a reported stall in which a node doesn't offer to lead. */
  private static final int RECOVERY_TIMEOUTS = 5;

  private final PendingWrites writes;
  private final long timeoutNanos;
  private Optional<Stall.Kind> reported = Optional.empty();
  private long recoveredAt;

  LocalHealth(PendingWrites writes, long electionTimeoutNanos, long now) {
    this.writes = writes;
    this.timeoutNanos = electionTimeoutNanos;
    this.recoveredAt = now;
  }

  /** Records the stall of work that only the driver can observe, or its end. */
  void report(Optional<Stall.Kind> stall, long now) {
    if (reported.isPresent()) {
      recoveredAt = now + RECOVERY_TIMEOUTS * timeoutNanos;
    }
    reported = stall;
  }

  Optional<Stall.Kind> stall(long now) {
    return logWriteStall(now).isPresent() ? Optional.of(Stall.Kind.LOG_WRITE) : reported;
  }

  /** Returns for how long writes are pending and none has completed; empty unless this is an election timeout or more. */
  Optional<Duration> logWriteStall(long now) {
    long nanos = now - writes.stalledSince().orElse(now);
    return nanos >= timeoutNanos ? Optional.of(Duration.ofNanos(nanos)) : Optional.empty();
  }

  /** Returns whether this node is stalled or has just recovered. Nodes that stall in turn must not trade the leadership. */
  boolean isSuspect(long now) {
    return stall(now).isPresent() || now - recoveredAt < 0;
  }
}
