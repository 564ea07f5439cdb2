package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.history.Completion;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Replay;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.keys.RequestMatching;
import io.balsa.kv.state.RequestModel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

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
      byRevision.computeIfAbsent(revision(operation), r -> new ArrayList<>()).add(operation);
    }
    Replay replay = new Replay();
    checkReads(replay, byRevision.getOrDefault(replay.revision(), List.of()));
    eventHistory
        .revisions()
        .forEach((revision, events) -> {
          List<Operation> atRevision = byRevision.getOrDefault(revision, List.of());
          checkChange(replay, atRevision, events);
          replay.advance(events).forEach(findings::violated);
          checkReads(replay, atRevision);
        });
    claims
        .unexplained()
        .forEach(revision ->
            findings.violated(
                "no request explains this revision: " + eventHistory.revisions().get(revision)));
    byRevision
        .tailMap(eventHistory.lastRevision(), false)
        .values()
        .forEach(beyond ->
            beyond.forEach(operation ->
                findings.violated(
                    operation
                        + " has a revision after the end of the event history, "
                        + eventHistory.lastRevision())));
  }

  private void checkChange(Replay before, List<Operation> atRevision, List<KvEvent> events) {
    List<Operation> changes = atRevision.stream().filter(KvChecker::hasChanged).toList();
    if (changes.size() > 1) {
      findings.violated("several changes share one revision: " + changes);
    }
    if (changes.isEmpty() && events.stream().noneMatch(KvChecker::hasNoRequest)) {
      List<Operation> possible =
          unknown.stream().filter(o -> events(before.evaluate(request(o))).equals(events)).toList();
      claims.add(before.revision() + 1, possible);
    }
    changes.forEach(change -> compareWithModel(before, change, events));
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
      if (!hasChanged(read)) {
        compareWithModel(state, read, List.of());
      }
    }
  }

  private void compareWithModel(Replay before, Operation operation, List<KvEvent> events) {
    findings.checked();
    RequestModel.Outcome expected = before.evaluate(request(operation));
    if (!(expected.result() instanceof TxnResponse result)
        || !results(result).equals(results(response(operation)))) {
      findings.violated(operation + " should have been " + MessageText.of(expected.result()));
    } else if (!events(expected).equals(events)) {
      findings.violated(
          operation + " should have changed " + events(expected) + " but changed " + events);
    }
  }

  private static List<KvEvent> events(RequestModel.Outcome outcome) {
    return outcome.events().stream().map(KvEvent::of).toList();
  }

  /** Returns the response without its headers, which differ between members. */
  private static TxnResponse results(TxnResponse response) {
    TxnResponse.Builder bare = response.toBuilder().clearHeader();
    for (ResponseOp.Builder result : bare.getResponsesBuilderList()) {
      switch (result.getResponseCase()) {
        case RESPONSE_PUT -> result.getResponsePutBuilder().clearHeader();
        case RESPONSE_RANGE -> result.getResponseRangeBuilder().clearHeader();
        default -> result.getResponseDeleteRangeBuilder().clearHeader();
      }
    }
    return bare.build();
  }

  /** Returns whether the response shows that the request has changed the store, which creates a new revision. */
  private static boolean hasChanged(Operation operation) {
    return response(operation).getResponsesList().stream()
        .anyMatch(
            result -> result.hasResponsePut() || result.getResponseDeleteRange().getDeleted() > 0);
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
        known = Math.max(known, revision(byEnd.get(ended)));
        ended++;
      }
      long revision = revision(operation);
      long minimum = hasChanged(operation) ? known + 1 : known;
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

  /**
   * Returns, for each revision, the position ({@link Operation#order}) of the last-sent request whose put is in this or an
   * earlier revision.
   */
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
        .forEach((revision, events) -> {
          for (KvEvent event : events) {
            event
                .put()
                .map(Version::value)
                .filter(value -> !value.isEmpty())
                .ifPresent(
                    value -> checkOwner(event, owners.get(value), revisions.put(value, revision)));
          }
        });
    for (Operation operation : answered) {
      if (hasChanged(operation) && !eventHistory.revisions().containsKey(revision(operation))) {
        findings.violated(operation + " was acknowledged but is lost");
      }
    }
  }

  private void checkOwner(KvEvent event, @Nullable Operation owner, @Nullable Long earlier) {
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

  private static TxnResponse response(Operation operation) {
    return (TxnResponse) Objects.requireNonNull(end(operation).response());
  }

  private static long revision(Operation operation) {
    return response(operation).getHeader().getRevision();
  }
}
