package io.balsa.raft.testkit.simulator;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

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

  private long replayedIndex;

  SessionExpiryCheck(Simulation<?> simulation) {
    this.simulation = simulation;
  }

  /** Called for each command that a node proposes, for a client or by itself. */
  void onProposed(Bytes command) {
    if (command.startsWith(REPORT)) {
      reportsProposedAt.put(command, simulation.world().now());
      var unused = simulation.history().attempted(simulation.nextNumber(), command);
    }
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
    boolean areClocksRight =
        !simulation.swarm().has(FaultKind.CLOCK_JUMPS) && !simulation.swarm().has(FaultKind.DRIFTS);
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
        if (areClocksRight
            && reportedAt != null
            && reportedAt - renewalsSentAt.getOrDefault(session, 0L) < ttlNanos) {
          throw new PropertyViolation(
              "NoEarlyExpiry",
              "session " + session + " ends at " + entry.id() + ", within the TTL of a renewal");
        }
      }
    }
    return sessions.open().isEmpty();
  }
}
