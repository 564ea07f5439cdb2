package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.CachedValues.Value;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A part of the {@link VersionCache}, which documents the methods. Thread-safe.
 *
 * <p>The shard is set-associative: a key's checksum selects its set, and the key may use any slot of the set. Each slot
 * reuses its array for the next key, so that this long-lived cache produces little garbage in the old generation of the
 * heap.
 */
final class VersionShard {
  static final int SLOTS_MIN = 8;

  /** The checksum of a slot without a key. */
  static final int FREE = 0;

  /** The number of slots in a set. The checksums of a set fit into one CPU cache line. */
  private static final int SLOTS_PER_SET = 8;

  /** The maximum size of a cached row key, which bounds the cache's memory. The key's length fits into one byte. */
  private static final int KEY_BYTES_MAX = 255;

  private static final int FIELDS = 5;

  // The offsets of the numbers of one slot in the array of fields.
  private static final int REVISION = 0;
  private static final int SUB_REVISION = 1;
  private static final int CREATE_REVISION = 2;
  private static final int VERSION = 3;
  private static final int LEASE = 4;

  /**
   * The flag of a version whose value is only in the history. Reading its version row from the store would add nothing to what
   * the slot contains.
   */
  private static final long IN_HISTORY = 1L << Integer.SIZE;

  private final int slotsMax;
  private final CachedValues cachedValues;

  /** The checksum of each slot's key, or {@link #FREE}. */
  private int[] checksums = new int[SLOTS_MIN];

  /** Each slot's row key, preceded by its length. Bytes after the key belong to an evicted key. */
  private byte[][] keys = new byte[SLOTS_MIN][];

  /**
   * The version in each slot, as five numbers: revision, sub-revision, create revision, version, lease. The create
   * revision is 0 if the key doesn't exist. The sub-revision includes the flag {@link #IN_HISTORY}.
   */
  private long[] fields = new long[SLOTS_MIN * FIELDS];

  private @Nullable Value[] values = new Value[SLOTS_MIN];
  private int used;

  /** The position, within its set, of the slot that was evicted last. */
  private int nextVictim;

  /** Invariant: a key that has no slot wasn't changed after this revision. */
  private long evictedRevision;

  /** @param slotsMax a power of two; 0 for a shard that never contains a version */
  VersionShard(int slotsMax, long valueBytesMax) {
    this.slotsMax = slotsMax;
    this.cachedValues = new CachedValues(valueBytesMax);
  }

  synchronized @Nullable VersionRow get(byte[] row, int checksum) {
    int slot = find(row, checksum);
    if (slot < 0) {
      return null;
    }
    return fields[slot * FIELDS + CREATE_REVISION] == 0
        ? VersionCache.ABSENT
        : versionIn(slot, null);
  }

  synchronized void put(byte[] row, int checksum, VersionRow version) {
    int slot = findOrAllocate(row, checksum);
    if (slot >= 0) {
      removeValue(slot);
      setVersion(slot, version);
    }
  }

  synchronized @Nullable ByteString write(
      byte[] row, int checksum, VersionRow version, @Nullable ByteString bytes) {
    int slot = findOrAllocate(row, checksum);
    if (slot < 0) {
      return null;
    }
    setVersion(slot, version);
    Value old = values[slot];
    if (old == null) {
      return null;
    }
    ByteString replaced = valueIn(slot);
    if (bytes == null) {
      removeValue(slot);
    } else if (!old.isStored()) {
      values[slot] = old == CachedValues.WANTED ? cachedValues.add(bytes) : null;
    } else if (!cachedValues.replace(old, bytes)) {
      cachedValues.remove(old);
      values[slot] = cachedValues.add(bytes);
    }
    return replaced;
  }

  synchronized void forget(byte[] row, int checksum) {
    int slot = find(row, checksum);
    if (slot >= 0) {
      evict(slot);
    }
  }

  synchronized @Nullable VersionRow read(byte[] row, int checksum, long revision) {
    int slot = find(row, checksum);
    if (slot < 0 || fields[slot * FIELDS + REVISION] > revision) {
      return null;
    }
    ByteString value = valueIn(slot);
    boolean isUseful = value != null || (fields[slot * FIELDS + SUB_REVISION] & IN_HISTORY) != 0;
    return isUseful ? versionIn(slot, value) : null;
  }

  synchronized @Nullable ByteString value(byte[] row, int checksum, HistoryPosition position) {
    int slot = find(row, checksum);
    return slot >= 0 && isAt(slot, position) ? valueIn(slot) : null;
  }

  synchronized void offer(
      byte[] row, int checksum, VersionRow version, ByteString bytes, long revision) {
    if (evictedRevision <= revision && find(row, checksum) < 0) {
      put(row, checksum, version);
    }
    keep(row, checksum, version.position(), bytes);
  }

  synchronized void keep(byte[] row, int checksum, HistoryPosition position, ByteString bytes) {
    int slot = find(row, checksum);
    if (slot >= 0 && !hasValue(slot)) {
      values[slot] = isAt(slot, position) ? cachedValues.add(bytes) : CachedValues.WANTED;
    }
  }

  synchronized boolean hasRoomFor(byte[] row, int checksum) {
    int slot = find(row, checksum);
    return cachedValues.isFilling()
        && (slot < 0 ? row.length <= KEY_BYTES_MAX : values[slot] != CachedValues.REJECTED);
  }

  synchronized long valueBytes() {
    return cachedValues.bytes();
  }

  private VersionRow versionIn(int slot, @Nullable ByteString value) {
    int field = slot * FIELDS;
    HistoryPosition position =
        new HistoryPosition(fields[field + REVISION], (int) fields[field + SUB_REVISION]);
    return new VersionRow(
        position,
        fields[field + CREATE_REVISION],
        fields[field + VERSION],
        fields[field + LEASE],
        value);
  }

  private void setVersion(int slot, VersionRow version) {
    int field = slot * FIELDS;
    fields[field + REVISION] = version.position().revision();
    boolean isInHistory = version.create() != 0 && version.knownValue() == null;
    fields[field + SUB_REVISION] =
        Integer.toUnsignedLong(version.position().sub()) | (isInHistory ? IN_HISTORY : 0);
    fields[field + CREATE_REVISION] = version.create();
    fields[field + VERSION] = version.version();
    fields[field + LEASE] = version.lease();
  }

  private boolean isAt(int slot, HistoryPosition position) {
    int field = slot * FIELDS;
    return fields[field + REVISION] == position.revision()
        && (int) fields[field + SUB_REVISION] == position.sub();
  }

  private boolean hasValue(int slot) {
    Value value = values[slot];
    return value != null && value.isStored();
  }

  private @Nullable ByteString valueIn(int slot) {
    Value value = values[slot];
    return value != null && value.isStored() ? cachedValues.read(value) : null;
  }

  private void removeValue(int slot) {
    Value value = values[slot];
    if (value != null) {
      cachedValues.remove(value);
      values[slot] = null;
    }
  }

  private int firstSlot(int checksum) {
    return checksum * SLOTS_PER_SET & checksums.length - 1;
  }

  /** The slot of a row's key; -1 if it isn't cached. */
  private int find(byte[] row, int checksum) {
    int firstSlot = firstSlot(checksum);
    for (int slot = firstSlot; slot < firstSlot + SLOTS_PER_SET; slot++) {
      if (checksums[slot] == checksum && isKey(keys[slot], row)) {
        return slot;
      }
    }
    return -1;
  }

  private static boolean isKey(byte[] kept, byte[] row) {
    return (kept[0] & 0xff) == row.length
        && Arrays.equals(kept, 1, 1 + row.length, row, 0, row.length);
  }

  /**
   * Returns the slot of a key, and allocates one if necessary, which may evict another key. Returns -1 for a key that is never
   * cached.
   */
  private int findOrAllocate(byte[] row, int checksum) {
    int slot = find(row, checksum);
    if (slot >= 0 || slotsMax == 0 || row.length > KEY_BYTES_MAX) {
      return slot;
    }
    if (2 * used >= checksums.length && checksums.length < slotsMax) {
      grow();
    }
    slot = freeSlot(checksum);
    if (slot < 0) {
      slot = victim(checksum);
      evict(slot);
    }
    byte[] kept = keys[slot];
    if (kept == null || kept.length <= row.length) {
      kept = new byte[1 + row.length];
      keys[slot] = kept;
    }
    kept[0] = (byte) row.length;
    System.arraycopy(row, 0, kept, 1, row.length);
    checksums[slot] = checksum;
    used++;
    return slot;
  }

  private int freeSlot(int checksum) {
    int firstSlot = firstSlot(checksum);
    for (int slot = firstSlot; slot < firstSlot + SLOTS_PER_SET; slot++) {
      if (checksums[slot] == FREE) {
        return slot;
      }
    }
    return -1;
  }

  /**
   * Returns the slot to evict, in round-robin order. Spares slots with a cached value if possible, because their keys are in
   * demand.
   */
  private int victim(int checksum) {
    int firstSlot = firstSlot(checksum);
    for (int checked = 0; checked <= SLOTS_PER_SET; checked++) {
      nextVictim = (nextVictim + 1) % SLOTS_PER_SET;
      if (!hasValue(firstSlot + nextVictim)) {
        break;
      }
    }
    return firstSlot + nextVictim;
  }

  private void evict(int slot) {
    evictedRevision = Math.max(evictedRevision, fields[slot * FIELDS + REVISION]);
    removeValue(slot);
    checksums[slot] = FREE;
    used--;
  }

  /** Doubles the number of sets. The keys of each set are divided between two new sets, so no key is evicted. */
  private void grow() {
    int[] oldChecksums = checksums;
    byte[][] oldKeys = keys;
    long[] oldFields = fields;
    @Nullable Value[] oldValues = values;
    checksums = new int[2 * oldChecksums.length];
    keys = new byte[checksums.length][];
    fields = new long[checksums.length * FIELDS];
    values = new Value[checksums.length];
    for (int old = 0; old < oldChecksums.length; old++) {
      if (oldChecksums[old] != FREE) {
        int slot = freeSlot(oldChecksums[old]);
        checksums[slot] = oldChecksums[old];
        keys[slot] = oldKeys[old];
        values[slot] = oldValues[old];
        System.arraycopy(oldFields, old * FIELDS, fields, slot * FIELDS, FIELDS);
      }
    }
  }
}
