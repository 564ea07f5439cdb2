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
  /** Contains one watcher for each combination of keys and options ({@link Watcher.Interest}). */
  private final WatcherIndex index = new WatcherIndex();

  /** For each combination of watched keys and options, the indexes of the {@link #events} that match it. */
  private final Map<Watcher.Interest, BitSet> shares = new HashMap<>();

  /** The sets of {@link #shares}, keyed by the watchers in {@link #index}, which saves hashing their keys for each event. */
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

  /** Returns whether any of the watchers needs an event, and whether with its {@code prev_kv}. The read uses this as its filter. */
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

  /** Stores the events that were read, and records which watchers each of them matches. */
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
