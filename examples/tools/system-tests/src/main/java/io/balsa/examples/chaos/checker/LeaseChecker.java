package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.history.Completion;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.workload.LeaseStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Checks when leases expire, using the run's clock.
 *
 * <ol>
 *
 * <li>Never early: unless a client requested a revoke, a key isn't deleted before the TTL of its lease has passed. The
 * TTL is measured from the time at which the last successful grant or keep-alive was <em>sent</em>. The server starts
 * the TTL after that time, and the watch reports the deletion after it has happened. Delays can therefore hide a
 * violation, but never cause a false one.
 *
 * <li>No revival: once the deletion of the key was reported, a new keep-alive doesn't return a TTL.
 *
 * <li>No leak: at the end, no key has outlived its lease by more than the grace period. </ol>
 */
public final class LeaseChecker {
  private final EventHistory eventHistory;
  private final Findings findings = new Findings("lease");
  private final Map<Long, List<Operation>> steps = new HashMap<>();

  private LeaseChecker(List<Operation> operations, EventHistory eventHistory) {
    this.eventHistory = eventHistory;
    for (Operation operation : operations) {
      if (operation.request() instanceof LeaseStep step) {
        steps.computeIfAbsent(step.id(), id -> new ArrayList<>()).add(operation);
      }
    }
  }

  /** @param graceNanos how long faults may delay an expiry */
  public static Verdict check(
      List<Operation> operations, EventHistory eventHistory, long endNanos, long graceNanos) {
    LeaseChecker checker = new LeaseChecker(operations, eventHistory);
    Map<Long, Long> deletedAt = checker.checkDeletions();
    checker.checkSurvivors(deletedAt.keySet(), endNanos - graceNanos);
    return Verdict.of(checker.findings);
  }

  /** Returns when the deletion of each lease's key was first reported. */
  private Map<Long, Long> checkDeletions() {
    Map<Long, Long> deletedAt = new HashMap<>();
    Map<String, Long> leases = new HashMap<>();
    eventHistory
        .revisions()
        .forEach((revision, events) -> {
          for (KvEvent event : events) {
            if (event.put().isPresent()) {
              long lease = event.put().map(Version::lease).orElse(0L);
              if (lease != 0) {
                leases.put(event.key(), lease);
              }
            } else if (leases.containsKey(event.key())) {
              long seenNanos = eventHistory.seenNanos().getOrDefault(revision, Long.MAX_VALUE);
              Long lease = leases.remove(event.key());
              deletedAt.put(lease, seenNanos);
              checkDeletion(lease, event, seenNanos);
            }
          }
        });
    return deletedAt;
  }

  private void checkDeletion(long lease, KvEvent event, long seenNanos) {
    findings.checked();
    for (Operation step : steps.getOrDefault(lease, List.of())) {
      if (step.request() instanceof LeaseStep.Revoke
          && !step.is(Completion.Type.FAIL)
          && step.nanos() < seenNanos) {
        return;
      }
    }
    for (Operation step : steps.getOrDefault(lease, List.of())) {
      long ttl = TimeUnit.SECONDS.toNanos(ttl(step));
      if (ttl <= 0) {
        continue;
      }
      if (step.nanos() < seenNanos && step.nanos() + ttl > seenNanos) {
        findings.violated(
            "early by "
                + TimeUnit.NANOSECONDS.toMillis(step.nanos() + ttl - seenNanos)
                + " ms: "
                + event
                + " after "
                + step);
      } else if (step.nanos() >= seenNanos) {
        findings.violated("revived: " + event + ", then " + step);
      }
    }
  }

  private static long ttl(Operation step) {
    return step.is(Completion.Type.OK)
            && step.completion().orElseThrow().response() instanceof LeaseStep.Ttl ttl
        ? ttl.ttlSeconds()
        : 0;
  }

  private void checkSurvivors(Set<Long> deletedAt, long deadlineNanos) {
    Set<Long> remainingLeases = new HashSet<>();
    eventHistory.finalState().keys().values().stream()
        .map(Version::lease)
        .filter(lease -> lease != 0)
        .forEach(remainingLeases::add);
    for (long lease : remainingLeases) {
      findings.checked();
      long expiry =
          steps.getOrDefault(lease, List.of()).stream()
              .mapToLong(LeaseChecker::latestEnd)
              .max()
              .orElse(Long.MAX_VALUE);
      if (expiry < deadlineNanos && !deletedAt.contains(lease)) {
        findings.violated(
            "never expired: the grace period of lease "
                + lease
                + " ended "
                + TimeUnit.NANOSECONDS.toSeconds(deadlineNanos - expiry)
                + " s before the final read");
      }
    }
  }

  /** Returns the latest time at which the lease expires if it isn't renewed after this step. */
  private static long latestEnd(Operation step) {
    long ttl = ttl(step);
    long requested = step.request() instanceof LeaseStep.Grant grant ? grant.ttlSeconds() : 6;
    long from =
        step.completion()
            .map(Completion::nanos)
            .orElse(step.nanos() + TimeUnit.SECONDS.toNanos(10));
    return from + TimeUnit.SECONDS.toNanos(Math.max(ttl, requested));
  }
}
