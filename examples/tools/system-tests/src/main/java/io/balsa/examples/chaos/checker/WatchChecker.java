package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.watch.RecordedWatchResponse;
import io.balsa.examples.chaos.watch.WatchSession;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks each watch against the event history, by these rules:
 *
 * <ul>
 *
 * <li><b>filter</b>: no event outside the requested range and filters.
 *
 * <li><b>ordered</b>: revisions never decrease.
 *
 * <li><b>unique</b>: no duplicate events.
 *
 * <li><b>atomic</b>: all events of a revision are in one response.
 *
 * <li><b>bookmarkable</b>: a progress notification follows all events up to its revision.
 *
 * <li><b>resumable</b>: events start at the requested revision, or the watch is cancelled with the compact revision.
 *
 * <li><b>reliable</b>: no events are missing.
 *
 * <li><b>prev_kv</b>: the previous value is included if requested. It may be missing if its revision has been compacted
 * (etcd's {@code WatchCreateRequest.prev_kv}).
 *
 * <li><b>is_create</b>: an event is marked as a creation if and only if the key didn't exist before. </ul>
 */
public final class WatchChecker {
  private final WatchSession session;
  private final List<KvEvent> expected;
  private final Set<Long> compactions;
  private final Findings findings;

  /** The position of the next expected event in {@code expected}. */
  private int next;

  /** The revisions and keys of received events. */
  private final Set<String> received = new HashSet<>();

  /** The last revision whose events the session has received completely. */
  private long completeRevision;

  private WatchChecker(
      WatchSession session, List<KvEvent> expected, Set<Long> compactions, Findings findings) {
    this.session = session;
    this.expected = expected;
    this.compactions = compactions;
    this.findings = findings;
    this.completeRevision = session.startRevision() - 1;
  }

  /** @param compactions the revisions of all compaction requests, whatever their outcome */
  public static Verdict check(
      List<WatchSession> sessions, EventHistory eventHistory, Set<Long> compactions) {
    Findings findings = new Findings("watch");
    for (WatchSession session : sessions) {
      List<KvEvent> expected = new ArrayList<>();
      long start = session.startRevision();
      eventHistory
          .revisions()
          .subMap(start, true, Math.max(start, lastRevision(session)), true)
          .values()
          .forEach(
              events -> events.stream().filter(session.range()::matches).forEach(expected::add));
      new WatchChecker(session, expected, compactions, findings).check();
    }
    return Verdict.of(findings);
  }

  /** The last revision about which the session says anything. Later events don't matter for its check. */
  private static long lastRevision(WatchSession session) {
    long last = 0;
    for (RecordedWatchResponse response : session.responses()) {
      last = Math.max(last, response.revision());
      for (KvEvent event : response.events()) {
        last = Math.max(last, event.revision());
      }
    }
    return last;
  }

  private void check() {
    for (RecordedWatchResponse response : session.responses()) {
      findings.checked();
      if (response.compactRevision() > 0) {
        if (response.compactRevision() <= completeRevision + 1) {
          violated("resumable", response, "cancelled although no required revision is compacted");
        }
        return;
      }
      response.events().forEach(event -> check(event, response));
      if (!response.events().isEmpty()) {
        completeRevision =
            Math.max(
                completeRevision, response.events().get(response.events().size() - 1).revision());
        requireCompleteThrough(completeRevision, "atomic", response);
      } else if (response.isBookmark()) {
        completeRevision = Math.max(completeRevision, response.revision());
        requireCompleteThrough(completeRevision, "bookmarkable", response);
      }
    }
  }

  private void check(KvEvent event, RecordedWatchResponse response) {
    if (!session.range().matches(event)) {
      violated("filter", response, event + " wasn't requested");
      return;
    }
    if (event.revision() < session.startRevision()) {
      violated("resumable", response, event + " precedes the requested start revision");
      return;
    }
    if (event.revision() <= completeRevision) {
      violated(
          ruleForRepeated(event),
          response,
          event + " arrived after revision " + completeRevision + " was complete");
      return;
    }
    while (next < expected.size() && expected.get(next).revision() < event.revision()) {
      violated("reliable", response, expected.get(next) + " is missing before " + event);
      next++;
    }
    Optional<KvEvent> match =
        expected.subList(next, expected.size()).stream()
            .takeWhile(other -> other.revision() == event.revision())
            .filter(other -> other.key().equals(event.key()))
            .findFirst();
    if (match.isEmpty()) {
      violated(ruleForRepeated(event), response, event + " never happened, or is a duplicate");
      return;
    }
    compare(event, match.get(), response);
    if (next < expected.size() && expected.get(next).equals(match.get())) {
      next++;
    }
  }

  private String ruleForRepeated(KvEvent event) {
    return received.contains(eventKey(event)) ? "unique" : "ordered";
  }

  private static String eventKey(KvEvent event) {
    return event.revision() + " " + event.key();
  }

  private void compare(KvEvent event, KvEvent actual, RecordedWatchResponse response) {
    received.add(eventKey(event));
    if (!event.put().equals(actual.put())) {
      boolean create = event.put().map(v -> v.create() == v.mod()).orElse(false);
      boolean created = actual.put().map(v -> v.create() == v.mod()).orElse(false);
      violated(create == created ? "reliable" : "is_create", response, event + " was " + actual);
    }
    Optional<?> previous = session.range().prevKv() ? actual.previous() : Optional.empty();
    boolean isCompacted = event.previous().isEmpty() && compactions.contains(event.revision());
    if (!event.previous().equals(previous) && !isCompacted) {
      violated("prev_kv", response, event + " should have the previous version " + previous);
    }
  }

  private void requireCompleteThrough(long revision, String rule, RecordedWatchResponse response) {
    while (next < expected.size() && expected.get(next).revision() <= revision) {
      violated(
          rule,
          response,
          expected.get(next) + " is missing in the events through revision " + revision);
      next++;
    }
  }

  private void violated(String rule, RecordedWatchResponse response, String message) {
    findings.violated(rule + ": " + message + ", in " + response + " of " + session);
  }
}
