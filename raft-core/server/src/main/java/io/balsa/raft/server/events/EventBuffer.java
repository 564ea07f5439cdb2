package io.balsa.raft.server.events;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.session.EventSink;
import io.balsa.raft.session.EventSink.Published;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The recent events of one replica. The apply thread adds them. Readers hold no lock while they iterate, so they can't slow
 * it: they take {@link #applied} first, then read the events, and finally ask what was evicted. Thread-safe.
 */
public final class EventBuffer implements EventSink {
  private static final int EVENT_OVERHEAD_BYTES = 200;

  /** The events of consecutive entries of a batch, which are kept, evicted and sent together. */
  record Stored(List<Published> events, long bytes, long stamp) {
    /** Returns the index of the last entry whose events this block contains. */
    long index() {
      return events.get(events.size() - 1).index();
    }
  }

  private final EventMemory memory;
  private final NavigableMap<Long, Stored> entries = new ConcurrentSkipListMap<>();
  private volatile EntryId applied = EntryId.ZERO;
  private volatile int version;
  private volatile Runnable listener = () -> {};

  // The following fields are guarded by the monitor of the EventMemory.
  private final EvictedKeys evicted = new EvictedKeys();
  private long entryBytes;
  private long evictedStamp;
  private boolean isClosed;

  public EventBuffer(EventMemory memory) {
    this.memory = memory;
  }

  /** Returns an estimate of an event's memory. */
  public static long bytesOf(Published event) {
    return (long) EVENT_OVERHEAD_BYTES + event.key().size() + event.value().size();
  }

  /** Sets a task that runs on the apply thread after new events. */
  void setListener(Runnable task) {
    listener = task;
  }

  @Override
  public void onApplied(EntryId through, List<Published> events) {
    int from = 0;
    int to = 0;
    long bytes = 0;
    while (to < events.size()) {
      int entryStart = to;
      long ofEntry = 0;
      while (to < events.size() && events.get(to).index() == events.get(entryStart).index()) {
        ofEntry += bytesOf(events.get(to++));
      }
      if (bytes + ofEntry > memory.blockBytesMax()) {
        store(events.subList(from, entryStart), bytes);
        from = entryStart;
        bytes = 0;
      }
      bytes += ofEntry;
    }
    store(events.subList(from, to), bytes);
    applied = through;
    if (!events.isEmpty()) {
      listener.run();
    }
  }

  private void store(List<Published> events, long bytes) {
    if (!events.isEmpty()) {
      memory.change(this, () -> add(events, bytes));
    }
  }

  private void add(List<Published> events, long bytes) {
    long index = events.get(events.size() - 1).index();
    if (isClosed) {
      evicted.addAllKeys(index);
    } else if (bytes > memory.entryBytesMax()) {
      onEvicted(events, memory.stamp(0));
    } else {
      Published[] copies = new Published[events.size()];
      Arrays.setAll(copies, i -> copy(events.get(i)));
      entries.put(index, new Stored(List.of(copies), bytes, memory.stamp(bytes)));
      entryBytes += bytes;
    }
  }

  /** Copies an event's key and value, because a slice would keep its whole backing array in memory. */
  private static Published copy(Published event) {
    return new Published(
        event.index(),
        Bytes.wrap(event.key().toByteArray()),
        Bytes.wrap(event.value().toByteArray()));
  }

  @Override
  public void onLoaded(EntryId through) {
    memory.change(this, () -> clear(through.index()));
    applied = through;
    listener.run();
  }

  @Override
  public void onVersion(int finalized) {
    version = finalized;
  }

  int version() {
    return version;
  }

  /** Drops all buffered events, which frees their share of the host's event memory. */
  void close() {
    memory.change(
        this,
        () -> {
          isClosed = true;
          clear(entries.isEmpty() ? 0 : entries.lastKey());
        });
  }

  private void clear(long throughIndex) {
    evicted.addAllKeys(throughIndex);
    entries.clear();
    entryBytes = 0;
  }

  /** Returns the last entry whose events were added. */
  EntryId applied() {
    return applied;
  }

  /**
   * Returns the blocks with the events of a range of entries. The first block may also contain earlier events. {@code
   * throughIndex} must be a former value of {@link #applied}.
   */
  Collection<Stored> between(long afterIndex, long throughIndex) {
    return entries.subMap(afterIndex, false, throughIndex, true).values();
  }

  long evictedThrough() {
    synchronized (memory) {
      return evicted.lastIndex();
    }
  }

  long evictedThrough(Filter filter) {
    synchronized (memory) {
      return evicted.lastIndex(filter);
    }
  }

  EventMemory memory() {
    return memory;
  }

  // EventMemory calls the remaining methods while it holds its monitor.

  long bytes() {
    return entryBytes + evicted.bytes();
  }

  long oldestStamp() {
    Map.Entry<Long, Stored> oldest = entries.firstEntry();
    return oldest == null ? evictedStamp : oldest.getValue().stamp();
  }

  /** Evicts the oldest block or, if there is none, the record of the evicted keys. */
  void evictOldest() {
    Map.Entry<Long, Stored> oldest = entries.pollFirstEntry();
    if (oldest == null) {
      evicted.addAllKeys(0);
    } else {
      entryBytes -= oldest.getValue().bytes();
      onEvicted(oldest.getValue().events(), oldest.getValue().stamp());
    }
  }

  private void onEvicted(List<Published> events, long stamp) {
    events.forEach(event -> evicted.add(event.key(), event.index()));
    evictedStamp = stamp;
  }
}
