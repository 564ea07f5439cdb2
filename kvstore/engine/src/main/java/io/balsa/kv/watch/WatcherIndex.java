package io.balsa.kv.watch;

import io.balsa.kv.model.KeyRange;
import io.balsa.raft.model.Bytes;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** An index of the synced watchers by key or key range. Confined to the hub's thread. */
final class WatcherIndex {
  private final Map<Bytes, Set<Watcher>> byKey = new HashMap<>();
  private final IntervalTree<Watcher> byRange = new IntervalTree<>();
  private final Set<Watcher> all = new LinkedHashSet<>();

  void add(Watcher watcher) {
    KeyRange range = watcher.range;
    all.add(watcher);
    if (range.isSingle()) {
      byKey.computeIfAbsent(range.key(), key -> new LinkedHashSet<>()).add(watcher);
    } else {
      byRange.add(range.key(), range.isOpen() ? null : range.end(), watcher);
    }
  }

  void remove(Watcher watcher) {
    KeyRange range = watcher.range;
    all.remove(watcher);
    if (range.isSingle()) {
      byKey.computeIfPresent(
          range.key(),
          (key, watchers) -> {
            watchers.remove(watcher);
            return watchers.isEmpty() ? null : watchers;
          });
    } else {
      byRange.remove(range.key(), range.isOpen() ? null : range.end(), watcher);
    }
  }

  void forEachMatch(Bytes key, Consumer<Watcher> consumer) {
    Set<Watcher> watchers = byKey.get(key);
    if (watchers != null) {
      watchers.forEach(consumer);
    }
    if (!byRange.isEmpty()) {
      byRange.forEachContaining(key, consumer);
    }
  }

  Set<Watcher> all() {
    return all;
  }

  boolean isEmpty() {
    return all.isEmpty();
  }
}
