package io.balsa.raft.driver;

import io.balsa.raft.model.RaftConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** The memory limits that all groups of a host share. The counters are thread-safe. */
final class HostMemory {
  private final RaftConfig config;
  private final AtomicLong cachedBytes = new AtomicLong();
  private final AtomicLong unwrittenBytes = new AtomicLong();

  /** The caches of the open groups. Confined to the event loop. */
  private final Set<EntryCache> caches = new HashSet<>();

  HostMemory(RaftConfig config) {
    this.config = config;
  }

  /** The size of the entries in all caches. */
  AtomicLong cachedBytes() {
    return cachedBytes;
  }

  /** The size of the entries that wait for the log writer. */
  AtomicLong unwrittenBytes() {
    return unwrittenBytes;
  }

  /** Returns whether so many entries wait for the disk that no group may accept further ones. */
  boolean isLogBacklogFull() {
    return unwrittenBytes.get() > config.uncommittedBytesMax();
  }

  void add(EntryCache cache) {
    caches.add(cache);
  }

  void remove(EntryCache cache) {
    caches.remove(cache);
    cache.close();
  }

  /**
   * If the caches exceed their budget, shrinks each to an equal share. The shares leave a quarter of the budget free, so
   * that this method rarely visits all groups. Called only on the event loop.
   */
  void trimCaches() {
    long bytesMax = config.entryCacheBytesMax();
    if (cachedBytes.get() > bytesMax) {
      List<EntryCache> used = caches.stream().filter(cache -> !cache.isEmpty()).toList();
      used.forEach(cache -> cache.shrinkTo((bytesMax - bytesMax / 4) / used.size()));
    }
  }
}
