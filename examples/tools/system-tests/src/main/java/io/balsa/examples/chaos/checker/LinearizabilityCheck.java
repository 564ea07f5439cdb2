package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.history.HistoryFiles;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.raft.testkit.checker.Event;
import io.balsa.raft.testkit.checker.LinearizabilityChecker;
import io.balsa.raft.testkit.checker.Model;
import io.balsa.raft.testkit.checker.SearchLimits;
import io.balsa.raft.testkit.checker.Verdict.Invalid;
import io.balsa.raft.testkit.checker.Verdict.Unknown;
import java.time.Duration;
import java.util.List;

/**
 * Searches for a linearization of the first 10,000 operations, with the model {@code etcd-kv}. Doesn't use the event
 * history, so that wrong watch events can't hide a violation.
 */
public final class LinearizabilityCheck {
  private static final int OPERATIONS_MAX = 10_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private LinearizabilityCheck() {}

  public static Verdict check(List<Operation> operations) {
    List<Operation> checked =
        operations.stream()
            .filter(o -> o.request() instanceof KvRequest request && !request.isSerializable())
            .limit(OPERATIONS_MAX)
            .toList();
    List<Event> events = HistoryFiles.events(checked, checked.size() == OPERATIONS_MAX);
    var verdict =
        LinearizabilityChecker.check(
            Model.of(Model.Kind.ETCD_KV), events, SearchLimits.within(TIMEOUT));
    List<String> violations =
        verdict instanceof Invalid invalid ? List.of(invalid.toString()) : List.of();
    String note = verdict instanceof Unknown unknown ? "unknown: out of " + unknown.reason() : "";
    long count = note.isEmpty() ? checked.size() : 0;
    return new Verdict("linearizability", count, violations, violations.size(), note);
  }
}
