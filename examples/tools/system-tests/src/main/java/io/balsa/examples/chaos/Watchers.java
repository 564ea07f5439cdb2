package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.checker.WatchChecker;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.examples.chaos.watch.EventHistory;
import io.balsa.examples.chaos.watch.ResumingWatch;
import io.balsa.examples.chaos.watch.WatchRange;
import io.balsa.examples.chaos.watch.WatchSession;
import io.balsa.kv.testkit.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** The watches of a run. One covers all keys and records the event history; the others belong to the workload. */
public final class Watchers implements AutoCloseable {
  /** The maximum time without a response. Members send progress notifications twice a second. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(8);

  /**
   * The maximum pause between two sessions of a watch. During a long pause, a compaction may remove unreceived events.
   * The member must then cancel the watch with the compact revision.
   */
  private static final Duration PAUSE_MAX = Duration.ofSeconds(8);

  private static final Duration CATCH_UP_DEADLINE = Duration.ofSeconds(60);

  /** The number of revisions that compactions keep. */
  private static final int HISTORY_KEPT = 100;

  private final Set<Long> compactions = ConcurrentHashMap.newKeySet();
  private final ResumingWatch everything;
  private final List<ResumingWatch> others = new ArrayList<>();

  /** @param members the members to which a watch may connect. Called for each new session */
  public Watchers(List<WatchRange> ranges, Recorder recorder, Supplier<List<MemberCalls>> members) {
    this.everything = watching(WatchRange.allKeys(), recorder, members, 0, ResumingWatch.PAUSE_MIN);
    for (int i = 0; i < ranges.size(); i++) {
      others.add(watching(ranges.get(i), recorder, members, i + 1, PAUSE_MAX));
    }
  }

  private static ResumingWatch watching(
      WatchRange range,
      Recorder recorder,
      Supplier<List<MemberCalls>> members,
      int first,
      Duration pauseMax) {
    AtomicInteger index = new AtomicInteger(first);
    Supplier<MemberCalls> next =
        () -> {
          List<MemberCalls> all = members.get();
          return all.get(index.getAndIncrement() % all.size());
        };
    return new ResumingWatch(range, 1, next, recorder::nanos, SILENCE_MAX, pauseMax);
  }

  /**
   * Returns the revision for the next compaction. The event history already contains all events up to this revision.
   */
  long compactable() {
    long revision = Math.max(1, everything.next() - HISTORY_KEPT);
    compactions.add(revision);
    return revision;
  }

  /** Returns the revisions of all compactions that {@link #compactable} has permitted. */
  Set<Long> compactions() {
    return Set.copyOf(compactions);
  }

  /** Waits until the event history is complete up to the revision. Returns false if that takes too long. */
  public boolean awaitHistory(long revision) {
    return Await.holds(CATCH_UP_DEADLINE, () -> everything.next() > revision);
  }

  public EventHistory eventHistory() {
    return EventHistory.of(everything.sessions());
  }

  /** Waits until every watch has received the last event in its range, then checks all watches. */
  public Verdict check(EventHistory eventHistory) {
    List<WatchSession> sessions = new ArrayList<>(everything.sessions());
    Findings late = new Findings("watch");
    for (ResumingWatch watching : others) {
      long last = lastRelevant(watching, eventHistory);
      if (!Await.holds(CATCH_UP_DEADLINE, () -> watching.next() > last)) {
        late.violated("reliable: a watch never received revision " + last);
      }
      watching.close();
      sessions.addAll(watching.sessions());
    }
    Verdict verdict = WatchChecker.check(sessions, eventHistory, compactions);
    return verdict.plus(Verdict.of(late));
  }

  private static long lastRelevant(ResumingWatch watching, EventHistory eventHistory) {
    WatchRange range = watching.range();
    return eventHistory.revisions().descendingMap().entrySet().stream()
        .filter(entry -> entry.getValue().stream().anyMatch(range::matches))
        .map(java.util.Map.Entry::getKey)
        .findFirst()
        .orElse(0L);
  }

  @Override
  public void close() {
    everything.close();
    others.forEach(ResumingWatch::close);
  }
}
