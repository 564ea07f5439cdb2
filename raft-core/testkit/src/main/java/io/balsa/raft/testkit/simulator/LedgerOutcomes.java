package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Entry;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** The outcomes of all commands that clients with sessions have proposed to the ledger of {@link SessionWorkload}. */
final class LedgerOutcomes {
  private final Simulation<?> simulation;
  private final TreeMap<Long, Long> results = new TreeMap<>();
  private final List<Long> neverApplied = new ArrayList<>();
  private final List<Long> appliedWithoutResult = new ArrayList<>();

  /** The commands of each session, in the order of their calls. */
  private final TreeMap<Long, List<Long>> calls = new TreeMap<>();

  LedgerOutcomes(Simulation<?> simulation) {
    this.simulation = simulation;
  }

  CompletableFuture<?> propose(RaftSession<Long> session, SplittableRandom random) {
    long command = simulation.nextNumber();
    calls.computeIfAbsent(session.id(), id -> new ArrayList<>()).add(command);
    CompletableFuture<Long> call = session.propose(SessionWorkload.command(command));
    if (random.nextInt(10) == 0) {
      var timeout = new SessionException(SessionException.Reason.TIMED_OUT, true);
      simulation
          .world()
          .after(
              1 + random.nextLong(simulation.swarm().electionNanos),
              () -> call.completeExceptionally(timeout));
    }
    return call.whenComplete((result, failure) -> {
      if (failure instanceof SessionException reason) {
        failed(command, reason);
      } else if (failure == null) {
        results.put(command, result);
      }
    });
  }

  private void failed(long command, SessionException failure) {
    if (failure.reason() == SessionException.Reason.RESULT_EVICTED) {
      appliedWithoutResult.add(command);
    }
    if (!failure.mayBeApplied()) {
      neverApplied.add(command);
    }
  }

  /**
   * Compares the outcomes with the ledger. Each result must be the command's position in the ledger. Commands that were
   * reported as applied must be in the ledger, and commands that were reported as not applied must not.
   */
  void check() {
    SimNode<?> node = simulation.nodes().get(0);
    results.forEach((command, result) -> {
      long position = SessionWorkload.position(node, command).orElse(0L);
      if (position != result) {
        throw new PropertyViolation(
            "EffectOnce", command + " returned position " + result + ", but is at " + position);
      }
    });
    for (long command : neverApplied) {
      if (SessionWorkload.position(node, command).isPresent()) {
        throw new PropertyViolation(
            "NeverApplied", command + " was reported as not applied, but has been applied");
      }
    }
    for (long command : appliedWithoutResult) {
      if (SessionWorkload.position(node, command).isEmpty()) {
        throw new PropertyViolation(
            "EffectOnce", command + " was reported as applied, but hasn't been applied");
      }
    }
    calls.values().forEach(commands -> checkOrder(node, commands));
    countDuplicates();
  }

  private static void checkOrder(SimNode<?> node, List<Long> commands) {
    long last = 0;
    for (long command : commands) {
      long position = SessionWorkload.position(node, command).orElse(last);
      if (position < last) {
        throw new PropertyViolation(
            "CallOrder", command + " was applied before an earlier call of its session");
      }
      last = position;
    }
  }

  private void countDuplicates() {
    Set<Long> seen = new TreeSet<>();
    for (Entry entry : simulation.invariants().committed().entries()) {
      Optional<Long> command = SessionWorkload.commandIn(entry.payload());
      if (command.isPresent() && !seen.add(command.get())) {
        simulation.reached(Coverage.SESSION_DUPLICATE_SUPPRESSED);
      }
    }
  }
}
