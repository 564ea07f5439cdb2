package io.balsa.raft.testkit.simulator;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Checks, in virtual time, that the sessions of clients that have stopped sending expire neither early nor late. */
final class SessionExpiryCheck {
  /**
   * The first bytes (magic number, version and kind) of the command that reports sessions without renewals. In a client's
   * commands, the session's id follows these fields.
   */
  private static final Bytes REPORT = Bytes.wrap(HexFormat.of().parseHex("ba15a5e50307"));

  private static final Bytes CLOSE = Bytes.wrap(HexFormat.of().parseHex("ba15a5e50304"));

  private final Simulation<?> simulation;
  private final SessionHistory sessions = new SessionHistory();

  // When each session's renewal was sent. Like the next map, used only for lookups, and never
  // iterated.
  private final Map<Long, Long> renewalsSentAt = new HashMap<>();
  private final Map<Bytes, Long> reportsProposedAt = new HashMap<>();

  /** By how many nanoseconds the nodes' monotonic clocks were set ahead, by the time of the jump. */
  private final NavigableMap<Long, Long> clockJumps = new TreeMap<>();

  private long replayedIndex;

  SessionExpiryCheck(Simulation<?> simulation) {
    this.simulation = simulation;
  }

  /** Called for each command that a node proposes, for a client or by itself. */
  void onProposed(Bytes command) {
    if (command.startsWith(REPORT)) {
      reportsProposedAt.put(command, simulation.world().now());
      var _ = simulation.history().attempted(simulation.nextNumber(), command);
    }
  }

  /** Called for each jump of a clock. Faults that force an election use such jumps too. */
  void onClockJump(long nanos) {
    clockJumps.merge(simulation.world().now(), nanos, Long::sum);
  }

  /** Returns the longest time that a node without drift can have measured between two moments. */
  private long measuredMax(long from, long to) {
    return to
        - from
        + clockJumps.subMap(from, true, Math.max(from, to), true).values().stream()
            .mapToLong(Long::longValue)
            .sum();
  }

  void onOutcome(Bytes attempt, long sentAt, Outcome<?> outcome) {
    if (outcome instanceof Outcome.Committed<?> committed
        && !(committed.result() instanceof SessionResult.Expired)) {
      long session =
          committed.result() instanceof SessionResult.Opened
              ? committed.id().index()
              : attempt.getLong(REPORT.size());
      renewalsSentAt.merge(session, sentAt, Math::max);
    }
  }

  /** Waits until the abandoned sessions have ended. Call it when all faults and clients have stopped. */
  void awaitExpiry(long ttlNanos) {
    simulation.world().sleep(simulation.network().emptyAt() - simulation.world().now());
    long term = simulation.highestTerm();
    while (!simulation.await(
        () -> replay(ttlNanos), ttlNanos * 9 / 8 + 2 * simulation.swarm().electionNanos)) {
      if (term == simulation.highestTerm()) {
        throw new PropertyViolation(
            "TimelyExpiry",
            "the silent sessions " + sessions.open() + " outlast their TTL in an idle group");
      }
      term = simulation.highestTerm();
    }
  }

  /** Follows the committed log, and returns whether all sessions have ended. */
  private boolean replay(long ttlNanos) {
    while (replayedIndex < simulation.invariants().committed().lastIndex()) {
      Entry entry = simulation.invariants().committed().entry(++replayedIndex);
      sessions.apply(entry);
      Long reportedAt = reportsProposedAt.get(entry.payload());
      for (long session : sessions.ended()) {
        if (reportedAt == null && !entry.payload().startsWith(CLOSE)) {
          throw new PropertyViolation(
              "NoEarlyExpiry",
              "session " + session + " is ended by its own command at " + entry.id());
        }
        if (!simulation.swarm().has(FaultKind.DRIFTS)
            && reportedAt != null
            && measuredMax(renewalsSentAt.getOrDefault(session, 0L), reportedAt) < ttlNanos) {
          throw new PropertyViolation(
              "NoEarlyExpiry",
              "session " + session + " ends at " + entry.id() + ", within the TTL of a renewal");
        }
      }
    }
    return sessions.open().isEmpty();
  }
}
