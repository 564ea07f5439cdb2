package io.balsa.raft.expiry;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long each lease of a replica has been unchanged, and lets the leader propose a command that reports the leases
 * that have reached their due age. Thread-safe.
 *
 * @param <S> identifies the state of a lease, and differs after each renewal
 */
public final class LeaseTimer<S> {
  /*
   * A replica must not end a lease by its own clock, because the replicas would diverge (trap T6). The clock only decides when
   * the leader proposes a report. The report names the state of each lease, and the state machine ignores it for a lease that
   * has changed meanwhile. A late, repeated or stale report is therefore harmless.
   *
   * Each age is a lower bound: it counts from when this replica applied the change, which is after the client sent it. All
   * replicas count, so that a new leader needn't start again. A pause of the process or a jump of its clock counts as two ticks
   * at most. Without leases, no timer runs.
   */
  private static final int TICKS_PER_LEASE = 32;
  private static final long TICK_NANOS_MIN = Duration.ofMillis(3).toNanos();
  private static final long TICK_NANOS_MAX = Duration.ofSeconds(1).toNanos();
  private static final int LEASES_PER_REPORT_MAX = 512;

  /** States that the lease {@code id} has been in {@code state} for at least {@code nanos}. */
  public record Age<S>(long id, S state, long nanos) {}

  private record Watched<S>(long id, S state, long since, long dueAge) {
    long dueAt() {
      return since + dueAge;
    }
  }

  private record Replica(RaftNode<?> node, RaftRuntime.Lane lane, long startedAt) {}

  private final Function<List<Age<S>>, Bytes> reporter;
  private final Predicate<NodeStatus> needsReport;

  // The following fields are guarded by the monitor of this object.
  private final Map<Long, Watched<S>> byId = new HashMap<>();
  private final TreeSet<Watched<S>> byDeadline =
      new TreeSet<>(
          Comparator.<Watched<S>>comparingLong(Watched::dueAt).thenComparingLong(Watched::id));
  private final TreeMap<Long, Integer> countsByDueAge = new TreeMap<>();
  private @Nullable Replica replica;

  /** This timer's own clock, in nanoseconds. A pause of the process advances it by two ticks at most. */
  private long now;

  private long lastReading;
  private long nextTickAt = Long.MAX_VALUE;
  private RaftRuntime.Timer nextTick = () -> {};
  private boolean isReporting;
  private BooleanSupplier isSuspended = () -> false;

  /**
   * Creates a timer. Both functions run concurrently with the state machine.
   *
   * @param reporter encodes the command that reports the due leases
   * @param needsReport tells whether the leader must propose a report even if no lease is due
   */
  public LeaseTimer(Function<List<Age<S>>, Bytes> reporter, Predicate<NodeStatus> needsReport) {
    this.reporter = reporter;
    this.needsReport = needsReport;
  }

  /**
   * Proposes no reports of due leases while the condition holds, for example because clients can't renew their leases. The
   * condition must not block.
   */
  public synchronized void suspendWhile(BooleanSupplier condition) {
    isSuspended = condition;
  }

  /** Starts the timer, which runs until the node stops. Leases don't age before this call. */
  public synchronized void start(RaftNode<?> node) {
    RaftRuntime.Lane lane = node.runtime().lane("balsa-expiry");
    lastReading = node.runtime().nanoTime();
    replica = new Replica(node, lane, lastReading);
    nextTickAt = Long.MAX_VALUE;
    var _ = node.stopped().whenComplete((done, failure) -> lane.shutdown());
    scheduleTick();
  }

  /**
   * Starts or continues to time a lease, which is reported once it has been unchanged for {@code dueAgeNanos}. Its age restarts
   * if its state has changed.
   */
  public void watch(long id, S state, long dueAgeNanos) {
    watch(new Age<>(id, state, 0), dueAgeNanos);
  }

  /** Like {@link #watch(long, Object, long)}, but the lease's age continues from an age that was already reported, instead of 0. */
  public synchronized void watch(Age<S> reported, long dueAgeNanos) {
    advance();
    long since = now - reported.nanos();
    Watched<S> known = byId.get(reported.id());
    if (known != null && known.state().equals(reported.state())) {
      since = Math.min(since, known.since());
    }
    countsByDueAge.merge(dueAgeNanos, 1, Integer::sum);
    forget(reported.id());
    Watched<S> lease = new Watched<>(reported.id(), reported.state(), since, dueAgeNanos);
    byId.put(lease.id(), lease);
    byDeadline.add(lease);
    scheduleTick();
  }

  public synchronized void forget(long id) {
    Watched<S> lease = byId.remove(id);
    if (lease != null) {
      byDeadline.remove(lease);
      countsByDueAge.computeIfPresent(
          lease.dueAge(), (age, count) -> count == 1 ? null : count - 1);
    }
  }

  public synchronized void forgetAll() {
    byId.clear();
    byDeadline.clear();
    countsByDueAge.clear();
  }

  /** Returns for how long each lease has been unchanged, including the leases that aren't due to be reported yet. */
  public synchronized List<Age<S>> ages() {
    return byDeadline.stream().map(this::ageOf).toList();
  }

  /** Returns the time since {@link #start}. */
  public synchronized Duration uptime() {
    return Duration.ofNanos(
        replica == null ? 0 : replica.node().runtime().nanoTime() - replica.startedAt());
  }

  /** Makes the timer check soon whether the leader must propose a report of the leases' ages. */
  public synchronized void wake() {
    advance();
    tickWithin(TICK_NANOS_MIN);
  }

  private Age<S> ageOf(Watched<S> lease) {
    return new Age<>(lease.id(), lease.state(), now - lease.since());
  }

  private long tickNanos() {
    long shortest = countsByDueAge.isEmpty() ? Long.MAX_VALUE : countsByDueAge.firstKey();
    return Math.max(TICK_NANOS_MIN, Math.min(shortest / TICKS_PER_LEASE, TICK_NANOS_MAX));
  }

  private void advance() {
    if (replica != null) {
      long reading = replica.node().runtime().nanoTime();
      now += Math.min(reading - lastReading, 2 * tickNanos());
      lastReading = reading;
    }
  }

  private void scheduleTick() {
    if (!byDeadline.isEmpty()) {
      long remaining = byDeadline.first().dueAt() - now;
      tickWithin(remaining > 0 ? Math.min(remaining, tickNanos()) : tickNanos());
    }
  }

  private void tickWithin(long nanos) {
    if (replica != null && now + nanos < nextTickAt) {
      RaftNode<?> node = replica.node();
      nextTick.cancel();
      nextTickAt = now + nanos;
      nextTick = replica.lane().schedule(Duration.ofNanos(nanos), () -> onTick(node));
    }
  }

  private void onTick(RaftNode<?> node) {
    NodeStatus status = node.status();
    List<Age<S>> due = new ArrayList<>();
    synchronized (this) {
      advance();
      nextTickAt = Long.MAX_VALUE;
      scheduleTick();
      if (isReporting || !status.isLeader() || isSuspended.getAsBoolean()) {
        return;
      }
      for (Watched<S> lease : byDeadline) {
        if (lease.dueAt() > now || due.size() == LEASES_PER_REPORT_MAX) {
          break;
        }
        due.add(ageOf(lease));
      }
      if (due.isEmpty() && !needsReport.test(status)) {
        return;
      }
      isReporting = true;
    }
    var _ =
        node.propose(reporter.apply(due)).whenComplete((outcome, failure) -> onReported(outcome));
  }

  private synchronized void onReported(@Nullable Outcome<?> outcome) {
    isReporting = false;
    advance();
    tickWithin(outcome instanceof Outcome.Committed ? TICK_NANOS_MIN : tickNanos());
  }
}
