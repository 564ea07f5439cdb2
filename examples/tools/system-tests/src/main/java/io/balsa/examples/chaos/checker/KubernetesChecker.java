package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.history.Completion;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Replay;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.watch.WatchSession;
import io.balsa.examples.chaos.workload.KubernetesWorkload;
import io.balsa.examples.chaos.workload.ReflectorStep.ListObjects;
import io.balsa.examples.chaos.workload.ReflectorStep.Listed;
import io.balsa.examples.chaos.workload.ReflectorStep.Watched;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks what Kubernetes promises to its controllers:
 *
 * <ol>
 *
 * <li>An update takes effect only if the object still has the revision on which the update is based.
 *
 * <li>A list contains exactly the objects that exist at its revision. The revision isn't older than what the same API
 * server has already seen.
 *
 * <li>The watches that continue a list deliver each later event once and in order, by the rules of {@link WatchChecker}.
 * </ol>
 */
public final class KubernetesChecker {
  private final Findings findings = new Findings("kubernetes");

  /** The successful lists by revision. */
  private final NavigableMap<Long, List<SuccessfulList>> lists = new TreeMap<>();

  private final List<WatchSession> sessions = new ArrayList<>();

  private record SuccessfulList(Operation operation, ListObjects request, Listed response) {}

  private KubernetesChecker(List<Operation> operations) {
    for (Operation operation : operations) {
      if (!operation.is(Completion.Type.OK)) {
        continue;
      }
      Object response = operation.completion().orElseThrow().response();
      if (response instanceof Watched watched) {
        sessions.add(watched.session());
      } else if (response instanceof Listed listed
          && operation.request() instanceof ListObjects request) {
        lists
            .computeIfAbsent(listed.revision(), r -> new ArrayList<>())
            .add(new SuccessfulList(operation, request, listed));
      }
    }
  }

  /** @param compactions the revisions of all compaction requests, whatever their outcome */
  public static Verdict check(
      List<Operation> operations, EventHistory eventHistory, Set<Long> compactions) {
    KubernetesChecker checker = new KubernetesChecker(operations);
    Replay replay = new Replay();
    checker.checkLists(replay);
    for (List<KvEvent> events : eventHistory.revisions().values()) {
      events.forEach(event -> checker.checkUpdate(replay, event));
      replay.advance(events); // KvChecker reports inconsistent events.
      checker.checkLists(replay);
    }
    checker.lists.tailMap(replay.revision(), false).values().stream()
        .flatMap(List::stream)
        .forEach(list ->
            checker.findings.violated(
                "list: " + list.operation() + " has a revision that never existed"));
    return Verdict.of(checker.findings)
        .plus(WatchChecker.check(checker.sessions, eventHistory, compactions));
  }

  private void checkUpdate(Replay before, KvEvent event) {
    if (event.put().isEmpty() || !KubernetesWorkload.isObject(event.key())) {
      return;
    }
    findings.checked();
    long expected = KubernetesWorkload.replacedRevision(event.put().get().value());
    long actual = before.get(event.key()).map(Version::mod).orElse(0L);
    if (actual != expected) {
      findings.violated(
          "stale update: "
              + event
              + " is based on revision "
              + expected
              + ", but replaced revision "
              + actual);
    }
  }

  private void checkLists(Replay state) {
    for (SuccessfulList list : lists.getOrDefault(state.revision(), List.of())) {
      findings.checked();
      String name = "list: " + list.operation();
      long revisionMin = list.request().revisionMin();
      if (list.response().revision() < revisionMin) {
        findings.violated(name + " is older than revision " + revisionMin + ", seen before");
      }
      Map<String, Version> expected = new TreeMap<>(state.keys());
      expected.keySet().removeIf(key -> !key.startsWith(list.request().prefix()));
      Map<String, Version> objects = list.response().objects();
      if (!expected.equals(objects)) {
        findings.violated(name + " contains " + objects + ", expected " + expected);
      }
    }
  }
}
