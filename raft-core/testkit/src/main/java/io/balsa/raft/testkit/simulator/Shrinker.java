package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reduces a failing seed to a simpler run that violates the same property: shorter, with fewer kinds of faults and fewer clients.
 */
@Internal
public final class Shrinker {
  /*
   * This is a greedy search. Each step is a complete run, which takes a few dozen milliseconds, and there are a few
   * dozen steps. With a smaller scope, the seed produces a different run, not a part of the original one. The result is
   * therefore only a local minimum. The resulting run violates the same property, but not necessarily for the
   * same reason.
   */
  private static final int ROUNDS_MAX = 3;

  private final SeedRunner runner;
  private Finding smallest;

  private Shrinker(SeedRunner runner, Finding failure) {
    this.runner = runner;
    this.smallest = failure;
  }

  /** Returns the failure of the simplest run that was found, or the given failure if no simpler run fails. */
  public static Finding smallest(SeedRunner runner, Finding failure) {
    Shrinker shrink = new Shrinker(runner, failure);
    boolean smaller = true;
    for (int round = 0; round < ROUNDS_MAX && smaller; round++) {
      smaller = shrink.round();
    }
    return shrink.smallest;
  }

  private boolean round() {
    RunScope before = smallest.scope();
    shorten();
    disableFaults();
    reduceClients();
    return !smallest.scope().equals(before);
  }

  private boolean attempt(RunScope scope) {
    Optional<Finding> failure =
        runner
            .run(smallest.seed(), scope)
            .filter(finding -> finding.property().equals(smallest.property()));
    failure.ifPresent(finding -> smallest = finding);
    return failure.isPresent();
  }

  /** Shortens the fault phase by binary search, to a whole number of seconds. */
  private void shorten() {
    long passing = 0;
    long failing = smallest.scope().faults().toSeconds();
    while (failing - passing > 1) {
      long middle = (passing + failing) / 2;
      if (attempt(smallest.scope().withFaults(Duration.ofSeconds(middle)))) {
        failing = middle;
      } else {
        passing = middle;
      }
    }
  }

  /** Tries to disable all kinds of faults at once, or each kind separately if the failure then disappears. */
  private void disableFaults() {
    List<String> kinds = List.copyOf(smallest.enabledFaults());
    if (!attempt(smallest.scope().without(kinds))) {
      for (String kind : kinds) {
        if (smallest.enabledFaults().contains(kind)) {
          attempt(smallest.scope().without(List.of(kind)));
        }
      }
    }
  }

  private void reduceClients() {
    int clients = 1;
    while (clients < smallest.clients() && !attempt(smallest.scope().withClientsMax(clients))) {
      clients *= 2;
    }
  }
}
