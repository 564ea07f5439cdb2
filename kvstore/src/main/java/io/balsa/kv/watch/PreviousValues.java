package io.balsa.kv.watch;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.Event.EventType;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.rows.HistoryPosition;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds {@code prev_kv} to events. Keeps the newest small values of recently changed keys, so that the next change of such a key
 * needs no lookup in the history. Not thread-safe.
 *
 * <p>The nodes of Kubernetes renew their leases in a cycle. If the cycle doesn't fit, LRU evicts each value before its
 * next use. A full cache therefore admits a new key only in place of an unused one (CLOCK, with a slow hand).
 */
final class PreviousValues {
  /** The approximate memory of an entry without its key and its value. */
  private static final int OVERHEAD_BYTES = 200;

  /**
   * The maximum size of a key and its value. A larger value would displace many small ones, each of which saves a lookup
   * as well. In Kubernetes, the small leases change most often.
   */
  private static final int ENTRY_BYTES_MAX = 2 << 10;

  /** A full cache checks its oldest entry for one in this number of new keys. */
  private static final int MISSES_PER_CHECK = 8;

  private final EventSource history;
  private final LongSupplier bytesMax;

  /** The values by key, in the order in which they are checked for eviction. A value may be outdated. */
  private final Map<ByteString, Saved> byKey = new LinkedHashMap<>();

  private long bytes;
  private int misses;

  /** @param bytesMax supplies the memory limit, which may change */
  PreviousValues(EventSource history, LongSupplier bytesMax) {
    this.history = history;
    this.bytesMax = bytesMax;
  }

  /**
   * A version of a key. The next version reuses its memory: otherwise, this long-lived cache would fill the old generation
   * of the heap with garbage.
   */
  private static final class Saved {
    private final int keyBytes;
    private byte[] value = new byte[0];
    private int size;
    private long createRevision;
    private long modRevision;
    private long version;
    private long lease;

    /** Whether the key has changed since its admission or its last check. */
    private boolean isUsed;

    Saved(int keyBytes) {
      this.keyBytes = keyBytes;
    }

    void set(KeyValue kv) {
      size = kv.getValue().size();
      if (value.length < size || value.length / 2 > size) {
        value = new byte[size];
      }
      kv.getValue().copyTo(value, 0);
      createRevision = kv.getCreateRevision();
      modRevision = kv.getModRevision();
      version = kv.getVersion();
      lease = kv.getLease();
    }

    KeyValue get(ByteString key) {
      return KeyValue.newBuilder()
          .setKey(key)
          .setValue(ByteString.copyFrom(value, 0, size))
          .setCreateRevision(createRevision)
          .setModRevision(modRevision)
          .setVersion(version)
          .setLease(lease)
          .build();
    }

    int memoryBytes() {
      return OVERHEAD_BYTES + keyBytes + value.length;
    }
  }

  /**
   * Returns the event with its {@code prev_kv}, unless that version is no longer available because of a compaction. Must be
   * called in the order of the events, but needn't be called for all of them.
   *
   * @param omitted the position of the missing {@code prev_kv}, or {@link HistoryPosition#NONE}
   */
  Event complete(Event event, HistoryPosition omitted) {
    ByteString key = event.getKv().getKey();
    Saved saved = byKey.get(key);
    KeyValue previous = null;
    if (!omitted.isNone()) {
      previous =
          saved != null && saved.modRevision == omitted.revision()
              ? saved.get(key)
              : history.readVersion(omitted);
    }
    replace(saved, event);
    return previous == null ? event : event.toBuilder().setPrevKv(previous).build();
  }

  private void replace(@Nullable Saved old, Event event) {
    KeyValue kv = event.getKv();
    bytes -= old == null ? 0 : old.memoryBytes();
    long size = (long) kv.getKey().size() + kv.getValue().size();
    if (event.getType() == EventType.DELETE || size > ENTRY_BYTES_MAX) {
      byKey.remove(kv.getKey());
      return;
    }
    if (old != null) {
      old.set(kv);
      old.isUsed = true;
      bytes += old.memoryBytes();
    } else if (makeRoom(OVERHEAD_BYTES + size)) {
      Saved saved = new Saved(kv.getKey().size());
      saved.set(kv);
      // A copy, because the key may be part of a large buffer.
      byKey.put(ByteString.copyFrom(kv.getKey().asReadOnlyByteBuffer()), saved);
      bytes += saved.memoryBytes();
    }
  }

  /** Returns whether a new entry of this size fits, possibly after the eviction of the oldest one. */
  private boolean makeRoom(long entryBytes) {
    long limit = bytesMax.getAsLong() - entryBytes;
    if (bytes > limit && !byKey.isEmpty() && ++misses % MISSES_PER_CHECK == 0) {
      Map.Entry<ByteString, Saved> oldest = byKey.entrySet().iterator().next();
      Saved saved = oldest.getValue();
      byKey.remove(oldest.getKey());
      if (saved.isUsed) {
        saved.isUsed = false;
        byKey.put(oldest.getKey(), saved);
      } else {
        bytes -= saved.memoryBytes();
      }
    }
    return bytes <= limit;
  }

  /** Evicts entries while the cache exceeds its limit, because values have grown or the limit has shrunk. */
  void trim() {
    long limit = bytesMax.getAsLong();
    while (bytes > limit) {
      Iterator<Saved> oldest = byKey.values().iterator();
      bytes -= oldest.next().memoryBytes();
      oldest.remove();
    }
  }

  /** Releases the memory. */
  void clear() {
    if (bytes > 0) {
      byKey.clear();
      bytes = 0;
    }
  }
}
