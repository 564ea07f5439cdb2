package io.balsa.raft.driver;

import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.model.Role.Stall.Kind;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.spi.NodeLog;
import java.time.Duration;
import java.util.Optional;

/**
 * Detects one group's {@link Stall}s, and reports them to its core, its status and the log (decision 72). Samples a progress
 * counter for each kind of work once per heartbeat interval, so the work itself reads no clock. Runs on the event loop.
 */
final class ProgressMonitor {

  /** The value of a progress counter while no work of its kind is pending. */
  static final long IDLE = -1;

  /** The value of a progress counter while its work is being retried until the disk has space. */
  private static final long DISK_FULL = -2;

  private static final int SNAPSHOT_TIMEOUTS = 20;

  private final NodeLog log;
  private final GroupContext<?> context;
  private final RaftCore core;
  private final GroupApplier<?> applier;
  private final RaftConfig config;
  private final Sample logReads = new Sample();
  private final Sample applying = new Sample();
  private final Sample snapshots = new Sample();
  private long sampledAt;
  private volatile Optional<Stall> stall = Optional.empty();

  private static final class Sample {
    long position = IDLE;
    long waitedNanos;

    void update(long newPosition, long elapsedNanos) {
      waitedNanos = newPosition != IDLE && newPosition == position ? waitedNanos + elapsedNanos : 0;
      position = newPosition;
    }
  }

  ProgressMonitor(GroupContext<?> context, RaftCore core, GroupApplier<?> applier) {
    this.log = context.host().names().log(ProgressMonitor.class);
    this.context = context;
    this.core = core;
    this.applier = applier;
    this.config = context.host().config();
    this.sampledAt = context.host().now();
  }

  /** Returns the work that makes no progress on this node, if any. Thread-safe. */
  Optional<Stall> stall() {
    return stall;
  }

  /** Returns whether the log or the state machine waits for disk space. Thread-safe. */
  boolean isDiskFull() {
    return applier.isDiskFull() || context.host().writer().isDiskFull();
  }

  /** Returns when {@link #update} is due. A group without unfinished work needs no timer. */
  long nextDeadline() {
    boolean isIdle =
        stall.isEmpty()
            && logReads.position == IDLE
            && applying.position == IDLE
            && snapshots.position == IDLE;
    return isIdle ? Long.MAX_VALUE : sampledAt + config.heartbeatIntervalNanos();
  }

  void update(long now) {
    if (now - sampledAt < config.heartbeatIntervalNanos()) {
      return;
    }
    // Counts at most two heartbeat intervals. A longer gap means that the whole process was
    // suspended, and not that the work has stalled.
    long elapsedNanos = Math.min(now - sampledAt, 2 * config.heartbeatIntervalNanos());
    sampledAt = now;
    // Reads the kind of the step before the queue's progress counter, because the counter changes
    // before a long step ends.
    Kind onApplyThread = context.applyQueue().isInLongStep() ? Kind.SNAPSHOT : Kind.APPLY;
    logReads.update(context.executors().logReads().position(), elapsedNanos);
    applying.update(
        applier.isDiskFull() ? DISK_FULL : context.applyQueue().position(), elapsedNanos);
    snapshots.update(context.executors().snapshotWork().position(), elapsedNanos);
    Optional<Stall> sampled =
        stallOf(Kind.LOG_READ, logReads)
            .or(() -> stallOf(onApplyThread, applying))
            .or(() -> stallOf(Kind.SNAPSHOT, snapshots));
    core.setStall(sampled.map(Stall::kind));
    publish(
        core.logWriteStall()
            .map(duration ->
                new Stall(Kind.LOG_WRITE, duration, context.host().writer().isDiskFull()))
            .or(() -> sampled));
  }

  private Optional<Stall> stallOf(Kind kind, Sample work) {
    int timeouts = kind == Kind.SNAPSHOT ? SNAPSHOT_TIMEOUTS : 1;
    return work.waitedNanos < timeouts * config.electionTimeoutNanos()
        ? Optional.empty()
        : Optional.of(
            new Stall(kind, Duration.ofNanos(work.waitedNanos), work.position == DISK_FULL));
  }

  private void publish(Optional<Stall> next) {
    Optional<Stall> last = stall;
    stall = next;
    if (next.isPresent() && !next.map(Stall::kind).equals(last.map(Stall::kind))) {
      log.warn(
          "{}/{}: {}. Until that changes, this node leads only if no other voter is better off. Check its disk and its load",
          context.host().self(),
          context.name(),
          next.get());
    } else if (next.isEmpty() && last.isPresent()) {
      log.info("{}/{}: continuing after {}", context.host().self(), context.name(), last.get());
    }
  }
}
