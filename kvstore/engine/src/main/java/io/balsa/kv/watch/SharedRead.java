package io.balsa.kv.watch;

import io.balsa.kv.proto.Event;
import io.balsa.kv.state.history.EventFilter.Selection;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * One read of the history for several watchers. Selects the events that any of them needs, and then tells each one's share.
 * Watchers with the same keys and options are matched only once. Used by one thread at a time: {@link #select} may run on a
 * thread of {@link DiskReads}, so it uses only the final fields of watchers.
 */
final class SharedRead {
  /** Contains one watcher of each interest. */
  private final WatcherIndex index = new WatcherIndex();

  /** For each interest, the indexes of its {@link #events}. */
  private final Map<Watcher.Interest, BitSet> shares = new HashMap<>();

  /** The same sets by the watchers in the index, which saves hashing their keys for each event. */
  private final Map<Watcher, BitSet> indexedShares = new HashMap<>();

  private final List<SharedEvent> events = new ArrayList<>();
  private Selection selection = Selection.NONE;

  void add(Watcher watcher) {
    BitSet share = new BitSet(0);
    if (shares.putIfAbsent(watcher.interest(), share) == null) {
      indexedShares.put(watcher, share);
      index.add(watcher);
    }
  }

  /** The filter of the read. */
  Selection select(Bytes key, Event.EventType type) {
    selection = Selection.NONE;
    index.forEachMatch(
        key,
        watcher -> {
          if (watcher.accepts(type) && selection != Selection.EVENT_WITH_PREV_KV) {
            selection = Selection.event(watcher.prevKv);
          }
        });
    return selection;
  }

  /** Receives the result of the read. */
  void distribute(HistoryBatch batch) {
    for (Event event : batch.events()) {
      index.forEachMatch(
          Bytes.wrap(event.getKv().getKey().toByteArray()),
          watcher -> {
            if (watcher.accepts(event.getType())) {
              Objects.requireNonNull(indexedShares.get(watcher)).set(events.size());
            }
          });
      events.add(new SharedEvent(event, 0));
    }
  }

  /** Returns the events that an added watcher has yet to receive. */
  List<Event> eventsOf(Watcher watcher) {
    return Objects.requireNonNull(shares.get(watcher.interest())).stream()
        .mapToObj(i -> events.get(i).forWatcher(watcher))
        .filter(event -> event.getKv().getModRevision() >= watcher.nextRevision)
        .toList();
  }
}
