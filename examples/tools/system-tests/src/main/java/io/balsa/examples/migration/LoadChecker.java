package io.balsa.examples.migration;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Replay;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.migration.Clients.Put;
import java.util.List;

/** Checks the history of both clusters against the acknowledged puts. Stateless. */
final class LoadChecker {
  private LoadChecker() {}

  /** Checks that each acknowledged put is in the history, under the revision that the client received. */
  static Verdict check(List<Put> acknowledged, EventHistory history) {
    Findings findings = new Findings("acknowledged puts");
    for (Put put : acknowledged) {
      findings.checked();
      List<KvEvent> events = history.revisions().getOrDefault(put.revision(), List.of());
      boolean isPresent =
          events.stream()
              .anyMatch(event ->
                  event.key().equals(put.key())
                      && event.put().filter(v -> v.value().equals(put.value())).isPresent());
      if (!isPresent) {
        findings.violated(put + " is missing; the revision has " + events);
      }
    }
    return Verdict.of(findings);
  }

  /** Checks that revisions, versions and previous values continue without a gap. */
  static Verdict checkHistory(EventHistory history) {
    Findings findings = new Findings("history");
    history.gaps().forEach(findings::violated);
    Replay replay = new Replay();
    for (List<KvEvent> events : history.revisions().values()) {
      findings.checked();
      replay.advance(events).forEach(findings::violated);
    }
    return Verdict.of(findings);
  }
}
