package io.balsa.examples.chaos.watch;

import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Replay;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * All events of the store by revision, as received by a watch of all keys. Immutable.
 * @param seenNanos when each revision was first received, on the run's clock
 * @param gaps descriptions of missing revisions
 */
public record EventHistory(
    NavigableMap<Long, List<KvEvent>> revisions,
    NavigableMap<Long, Long> seenNanos,
    List<String> gaps) {
  private static final long FIRST = 2;

  /** Creates the history from the sessions of one watch, which covers all keys and started before the first write. */
  public static EventHistory of(List<WatchSession> sessions) {
    NavigableMap<Long, List<KvEvent>> revisions = new TreeMap<>();
    NavigableMap<Long, Long> seen = new TreeMap<>();
    List<String> gaps = new ArrayList<>();
    long next = FIRST;
    for (WatchSession session : sessions) {
      for (RecordedWatchResponse response : session.responses()) {
        if (response.compactRevision() > next) {
          gaps.add(
              "history before "
                  + response.compactRevision()
                  + " was compacted, but the watch had only reached "
                  + next);
          next = response.compactRevision();
        }
        for (KvEvent event : response.events()) {
          if (event.revision() > next) {
            gaps.add("revision " + next + " is missing before " + event + " in " + session);
          }
          next = Math.max(next, event.revision() + 1);
          revisions.computeIfAbsent(event.revision(), revision -> new ArrayList<>()).add(event);
          seen.putIfAbsent(event.revision(), response.nanos());
        }
      }
    }
    return new EventHistory(revisions, seen, gaps);
  }

  /** Returns the state after all events. Ignores contradictions between events, which {@code KvChecker} reports. */
  public Replay finalState() {
    Replay replay = new Replay();
    revisions.values().forEach(replay::advance);
    return replay;
  }

  public long lastRevision() {
    return revisions.isEmpty() ? FIRST - 1 : revisions.lastKey();
  }
}
