package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.history.Completion;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.KvResponse;
import io.balsa.examples.chaos.model.Replay;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.kv.simulator.keys.RequestMatching;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks strict serializability. No search is needed, because every response contains its revision, and the event
 * history contains the events of every revision.
 *
 * <ol>
 *
 * <li>Each response matches the state at its revision, and each change matches its request.
 *
 * <li>Real-time order: the revision of a response is at least the highest revision that any client had received before
 * the request was sent. If the request changes the store, the revision of its response is higher than that revision. No
 * response contains a change that was requested only after the response had arrived.
 *
 * <li>The event history contains each acknowledged change exactly once, no change of a rejected request, and no change
 * without a request. Each unacknowledged revision matches a request with an unknown outcome, and no request matches two
 * revisions. </ol>
 *
 * <p>Serializable reads must satisfy only the first rule.
 */
public final class KvChecker {
  private final List<Operation> answered;
  private final List<Operation> all;
  private final EventHistory eventHistory;
  private final List<Operation> unknown;
  private final RequestMatching<Operation> claims = new RequestMatching<>();
  private final Findings findings = new Findings("kv");

  private KvChecker(List<Operation> operations, EventHistory eventHistory) {
    this.all =
        operations.stream().filter(operation -> operation.request() instanceof KvRequest).toList();
    this.answered = all.stream().filter(operation -> operation.is(Completion.Type.OK)).toList();
    this.unknown =
        all.stream()
            .filter(operation -> operation.is(Completion.Type.INFO))
            .filter(operation -> !request(operation).isReadOnly())
            .toList();
    this.eventHistory = eventHistory;
  }

  public static Verdict check(List<Operation> operations, EventHistory eventHistory) {
    KvChecker checker = new KvChecker(operations, eventHistory);
    eventHistory.gaps().forEach(checker.findings::violated);
    checker.compareWithReplay();
    checker.compareWithTime();
    checker.compareWithRequests();
    return Verdict.of(checker.findings);
  }

  private void compareWithReplay() {
    NavigableMap<Long, List<Operation>> byRevision = new TreeMap<>();
    for (Operation operation : answered) {
      byRevision
          .computeIfAbsent(response(operation).revision(), r -> new ArrayList<>())
          .add(operation);
    }
    Replay replay = new Replay();
    checkReads(replay, byRevision.getOrDefault(replay.revision(), List.of()));
    eventHistory
        .revisions()
        .forEach(
            (revision, events) -> {
              List<Operation> atRevision = byRevision.getOrDefault(revision, List.of());
              checkChange(replay, atRevision, events);
              replay.advance(events).forEach(findings::violated);
              checkReads(replay, atRevision);
            });
    claims
        .unexplained()
        .forEach(
            revision ->
                findings.violated(
                    "no request explains this revision: "
                        + eventHistory.revisions().get(revision)));
    byRevision
        .tailMap(eventHistory.lastRevision(), false)
        .values()
        .forEach(
            beyond ->
                beyond.forEach(
                    operation ->
                        findings.violated(
                            operation
                                + " has a revision after the end of the event history, "
                                + eventHistory.lastRevision())));
  }

  private void checkChange(Replay before, List<Operation> atRevision, List<KvEvent> events) {
    List<Operation> changes =
        atRevision.stream().filter(o -> Evaluation.changed(request(o), response(o))).toList();
    if (changes.size() > 1) {
      findings.violated("several changes share one revision: " + changes);
    }
    if (changes.isEmpty() && events.stream().noneMatch(KvChecker::hasNoRequest)) {
      List<Operation> possible =
          unknown.stream().filter(o -> Evaluation.explains(before, request(o), events)).toList();
      claims.add(before.revision() + 1, possible);
    }
    for (Operation change : changes) {
      findings.checked();
      Evaluation.findError(before, request(change), response(change), events)
          .ifPresent(error -> findings.violated(change + " " + error));
    }
  }

  /**
   * Returns whether the event can occur without a recorded request: the end of a lease deletes keys, and the lock API
   * creates keys.
   */
  private static boolean hasNoRequest(KvEvent event) {
    boolean bound = event.previous().filter(version -> version.lease() != 0).isPresent();
    return event.isDelete() ? bound : event.put().filter(v -> v.value().isEmpty()).isPresent();
  }

  private void checkReads(Replay state, List<Operation> atRevision) {
    for (Operation read : atRevision) {
      if (!Evaluation.changed(request(read), response(read))) {
        findings.checked();
        Evaluation.findError(state, request(read), response(read), List.of())
            .ifPresent(error -> findings.violated(read + " " + error));
      }
    }
  }

  private void compareWithTime() {
    List<Operation> linear =
        answered.stream().filter(operation -> !request(operation).isSerializable()).toList();
    List<Operation> byEnd = new ArrayList<>(linear);
    byEnd.sort(Comparator.comparingLong(operation -> end(operation).order()));
    Map<Long, Long> latestRequests = latestRequestThrough();
    int ended = 0;
    long known = 0;
    for (Operation operation : linear) {
      while (ended < byEnd.size() && end(byEnd.get(ended)).order() < operation.order()) {
        known = Math.max(known, response(byEnd.get(ended)).revision());
        ended++;
      }
      long revision = response(operation).revision();
      long minimum =
          Evaluation.changed(request(operation), response(operation)) ? known + 1 : known;
      if (revision < minimum) {
        findings.violated(
            operation
                + " is stale: revision "
                + known
                + " was returned before this request was sent");
      }
      if (latestRequests.getOrDefault(revision, -1L) > end(operation).order()) {
        findings.violated(
            operation + " contains a change that was requested only after the response");
      }
    }
  }

  /** Returns, for each revision, the highest {@code order} of all requests whose puts the revision includes. */
  private Map<Long, Long> latestRequestThrough() {
    Map<String, Operation> owners = owners();
    Map<Long, Long> latest = new HashMap<>();
    long order = -1;
    for (Map.Entry<Long, List<KvEvent>> entry : eventHistory.revisions().entrySet()) {
      for (KvEvent event : entry.getValue()) {
        Operation owner = event.put().map(Version::value).map(owners::get).orElse(null);
        order = owner == null ? order : Math.max(order, owner.order());
      }
      latest.put(entry.getKey(), order);
    }
    return latest;
  }

  private void compareWithRequests() {
    Map<String, Operation> owners = owners();
    Map<String, Long> revisions = new HashMap<>();
    eventHistory
        .revisions()
        .forEach(
            (revision, events) -> {
              for (KvEvent event : events) {
                event
                    .put()
                    .map(Version::value)
                    .filter(value -> !value.isEmpty())
                    .ifPresent(
                        value ->
                            checkOwner(event, owners.get(value), revisions.put(value, revision)));
              }
            });
    for (Operation operation : answered) {
      KvResponse response = response(operation);
      if (Evaluation.changed(request(operation), response)
          && !eventHistory.revisions().containsKey(response.revision())) {
        findings.violated(operation + " was acknowledged but is lost");
      }
    }
  }

  private void checkOwner(
      KvEvent event,
      @org.jspecify.annotations.Nullable Operation owner,
      @org.jspecify.annotations.Nullable Long earlier) {
    if (owner == null) {
      findings.violated(event + " has no request");
    } else if (owner.is(Completion.Type.FAIL)) {
      findings.violated(event + " happened although the request was rejected: " + owner);
    }
    if (earlier != null) {
      findings.violated(event + " already happened at revision " + earlier + ": " + owner);
    }
  }

  private Map<String, Operation> owners() {
    Map<String, Operation> owners = new HashMap<>();
    for (Operation operation : all) {
      request(operation).values().forEach(value -> owners.put(value, operation));
    }
    return owners;
  }

  private static KvRequest request(Operation operation) {
    return (KvRequest) operation.request();
  }

  private static Completion end(Operation operation) {
    return operation.completion().orElseThrow();
  }

  private static KvResponse response(Operation operation) {
    Object response = end(operation).response();
    if (response instanceof KvResponse kv) {
      return kv;
    }
    throw new IllegalStateException("no response: " + operation);
  }
}
