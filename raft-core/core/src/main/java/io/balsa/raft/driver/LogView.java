package io.balsa.raft.driver;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.spi.LogStore;
import java.util.List;

/** Reads one group's log from the cache or, if the entries aren't cached, from the store. Thread-safe. */
final class LogView {
  private final GroupId group;
  private final EntryCache cache;
  private final LogStore store;

  LogView(GroupId group, EntryCache cache, LogStore store) {
    this.group = group;
    this.cache = cache;
    this.store = store;
  }

  EntryCache cache() {
    return cache;
  }

  /** Reads like {@link LogStore#read}, but returns cached entries if possible. Thread-safe; may read the disk. */
  List<Entry> read(long fromIndex, long toIndex, long bytesMax) {
    List<Entry> cached = cache.read(fromIndex, toIndex, bytesMax);
    if (!cached.isEmpty()) {
      return cached;
    }
    // Only the entries before the first cached entry are known to be durable, so all other entries
    // are read from the cache.
    long storeToIndex = Math.min(toIndex, cache.firstIndex());
    return fromIndex < storeToIndex
        ? store.read(group, fromIndex, storeToIndex, bytesMax)
        : cache.read(fromIndex, toIndex, bytesMax);
  }

  /** Returns whether the log currently contains the entry. May read the disk. */
  boolean holds(EntryId id) {
    List<Entry> entries = read(id.index(), id.index() + 1, 1);
    return !entries.isEmpty() && entries.get(0).id().equals(id);
  }
}
