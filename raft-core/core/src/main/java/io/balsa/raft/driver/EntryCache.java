package io.balsa.raft.driver;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Caches the tail of one group's log, so that replication and apply rarely read the disk. Thread-safe. */
final class EntryCache {
  /*
   *      persisted                   in the store only     in both, evicted first     in memory only
   *   1 ─────────────────────────── firstIndex ──────────── persistedIndex ──────────── nextIndex
   *
   * Only durable entries are evicted, because the log store can't return an entry before it is durable. The caches may
   * therefore exceed their budget while entries wait for the disk; HostMemory limits both. On a leader whose disk is
   * slower than the disks of its followers, even committed entries may still wait for the leader's disk.
   */
  private static final int SLOTS_MIN = 16;

  /**
   * While the cache exceeds this size, it evicts entries that all known peers have stored and this node has applied.
   * The remaining entries are enough for a follower that misses a few messages. In a larger cache, entries would live
   * longer, and the garbage collector would copy most of them several times.
   */
  static final long REPLICATED_BYTES_MAX = 1 << 20;

  /** The size of all caches of the host, which includes {@link #bytes}. */
  private AtomicLong hostBytes;

  /** Entry i is in slot i modulo the length, which is a power of two. */
  private @Nullable Entry[] slots = new @Nullable Entry[SLOTS_MIN];

  private long firstIndex;
  private long nextIndex;
  private long persistedIndex;

  /** The last entry that all peers have stored and this node has applied. */
  private long replicatedIndex;

  private long bytes;

  EntryCache(AtomicLong hostBytes, long lastIndex) {
    this.hostBytes = hostBytes;
    this.firstIndex = lastIndex + 1;
    this.nextIndex = lastIndex + 1;
    this.persistedIndex = lastIndex;
  }

  /** Adds new entries, which replace all cached entries from the first new index onwards. */
  synchronized void append(List<Entry> entries) {
    if (entries.isEmpty()) {
      return;
    }
    truncateFrom(entries.get(0).index());
    for (Entry entry : entries) {
      Invariant.check(
          entry.index() == nextIndex,
          "can't append entry %s after index %d",
          entry.id(),
          nextIndex - 1);
      if (nextIndex - firstIndex == slots.length) {
        grow();
      }
      slots[slot(nextIndex)] = entry;
      nextIndex++;
      count(entry.sizeBytes());
    }
    evict();
  }

  /** Clears the cache after the log was reset. The log now starts after {@code baseIndex}. */
  synchronized void reset(long baseIndex) {
    clear(baseIndex + 1);
    persistedIndex = baseIndex;
  }

  /** Evicts the oldest durable entries until the cache has at most this size. */
  synchronized void shrinkTo(long bytesMax) {
    while (bytes > bytesMax && firstIndex <= persistedIndex) {
      remove(firstIndex);
      firstIndex++;
    }
    if (firstIndex == nextIndex) {
      slots = new @Nullable Entry[SLOTS_MIN];
    }
  }

  /** Returns the cache's memory to the host's budget. The threads of the closed group may still read the cache. */
  synchronized void close() {
    hostBytes.addAndGet(-bytes);
    hostBytes = new AtomicLong();
    shrinkTo(0);
  }

  synchronized boolean isEmpty() {
    return firstIndex == nextIndex;
  }

  /**
   * Marks all entries through {@code last} as durable. Does nothing if {@code last} has been replaced since it was
   * written, because entries before it may have been replaced, too.
   */
  synchronized void markPersisted(EntryId last) {
    Entry cached = get(last.index());
    if (cached != null && cached.id().equals(last)) {
      persistedIndex = Math.max(persistedIndex, last.index());
      evict();
    }
  }

  synchronized void markReplicated(long throughIndex) {
    replicatedIndex = throughIndex;
    evict();
  }

  /**
   * Returns the cached entries from {@code fromIndex} (inclusive) to {@code toIndex} (exclusive), up to
   * {@code readBytesMax} bytes. The first entry is returned even if it exceeds this limit.
   *
   * @return an empty list if the entry {@code fromIndex} isn't cached
   */
  synchronized List<Entry> read(long fromIndex, long toIndex, long readBytesMax) {
    List<Entry> entries =
        new ArrayList<>((int) Math.max(0, Math.min(toIndex, nextIndex) - fromIndex));
    long totalBytes = 0;
    for (long index = fromIndex; index < toIndex; index++) {
      Entry entry = get(index);
      if (entry == null || (!entries.isEmpty() && totalBytes + entry.sizeBytes() > readBytesMax)) {
        break;
      }
      entries.add(entry);
      totalBytes += entry.sizeBytes();
    }
    return entries;
  }

  synchronized long firstIndex() {
    return firstIndex;
  }

  private void truncateFrom(long index) {
    if (index < firstIndex) {
      clear(index);
    }
    while (nextIndex > index) {
      nextIndex--;
      remove(nextIndex);
    }
    persistedIndex = Math.min(persistedIndex, index - 1);
  }

  private void clear(long newFirstIndex) {
    while (firstIndex < nextIndex) {
      remove(firstIndex);
      firstIndex++;
    }
    firstIndex = newFirstIndex;
    nextIndex = newFirstIndex;
  }

  private void evict() {
    while (bytes > REPLICATED_BYTES_MAX
        && firstIndex <= Math.min(persistedIndex, replicatedIndex)) {
      remove(firstIndex);
      firstIndex++;
    }
  }

  private void count(long addedBytes) {
    bytes += addedBytes;
    hostBytes.addAndGet(addedBytes);
  }

  private void remove(long index) {
    Entry entry = slots[slot(index)];
    Invariant.check(entry != null && entry.index() == index, "no entry %d in the cache", index);
    if (entry != null) {
      count(-entry.sizeBytes());
    }
    slots[slot(index)] = null;
  }

  private @Nullable Entry get(long index) {
    return index >= firstIndex && index < nextIndex ? slots[slot(index)] : null;
  }

  private void grow() {
    @Nullable Entry[] larger = new @Nullable Entry[slots.length * 2];
    for (long index = firstIndex; index < nextIndex; index++) {
      larger[(int) (index & (larger.length - 1))] = slots[slot(index)];
    }
    slots = larger;
  }

  private int slot(long index) {
    return (int) (index & (slots.length - 1));
  }
}
