package io.balsa.kv.state.rows;

import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A set-associative cache of the newest versions of recently written or read keys, without their values. A put to a
 * cached key needs no store lookup. For other keys, the lookup is the largest part of a put's cost. Confined to the
 * apply thread.
 *
 * <p>A key's checksum selects its set. A key may use any slot of the set; when the set is full, its slots are evicted
 * in round-robin order. Each slot reuses its array for the next key, so that this long-lived cache produces little
 * garbage in the old generation of the heap.
 */
public final class VersionCache {
  /** Represents a key that doesn't exist. Compared by identity. */
  public static final VersionRow ABSENT = new VersionRow(HistoryPosition.NONE, 0, 0, 0, null);

  private static final int SLOTS_MIN = 1 << 10;
  private static final int SLOTS_MAX = 1 << 24;

  /** The heap per slot. A slot with a key of 50 bytes takes a sixteenth of this. */
  private static final int HEAP_BYTES_PER_SLOT = 1800;

  /** The number of slots in a set. The checksums of a set fit into one CPU cache line. */
  private static final int SLOTS_PER_SET = 8;

  /** The maximum size of a cached row key, which bounds the cache's memory. The key's length fits into one byte. */
  private static final int KEY_BYTES_MAX = 255;

  private static final int FIELDS = 5;
  private static final int FREE = 0;

  /** The checksum of each slot's key, or {@link #FREE}. */
  private int[] checksums = new int[SLOTS_MIN];

  /** Each slot's row key, preceded by its length. Bytes after the key belong to an evicted key. */
  private byte[][] keys = new byte[SLOTS_MIN][];

  /** The version in each slot, as five numbers: revision, sub-revision, create revision, version, lease. */
  private long[] fields = new long[SLOTS_MIN * FIELDS];

  /** 0 if the cache is disabled. */
  private final int slotsMax;

  private int used;

  /** The position, within its set, of the slot that was evicted last. */
  private int nextVictim;

  private final CRC32C crc = new CRC32C();

  /** Creates a cache that grows to about a sixteenth of the heap: 262,144 keys with 512 MB. */
  public VersionCache() {
    this(slotsFor(Runtime.getRuntime().maxMemory()));
  }

  VersionCache(int slotsMax) {
    this.slotsMax = slotsMax;
  }

  static int slotsFor(long heapBytes) {
    long slots = Long.highestOneBit(heapBytes / HEAP_BYTES_PER_SLOT);
    return (int) Math.max(SLOTS_MIN, Math.min(SLOTS_MAX, slots));
  }

  /** Returns a cache that never contains a version. */
  public static VersionCache disabled() {
    return new VersionCache(0);
  }

  /** Returns a key's newest version, {@link #ABSENT} if the key doesn't exist, or null if it isn't cached. */
  public @Nullable VersionRow get(byte[] row) {
    if (slotsMax == 0) {
      return null;
    }
    int slot = find(row, checksum(row));
    if (slot < 0) {
      return null;
    }
    int field = slot * FIELDS;
    if (fields[field] == 0) {
      return ABSENT;
    }
    HistoryPosition position = new HistoryPosition(fields[field], (int) fields[field + 1]);
    return new VersionRow(position, fields[field + 2], fields[field + 3], fields[field + 4], null);
  }

  /** Caches the newest version of a row's key; {@link #ABSENT} if the key doesn't exist. */
  public void put(byte[] row, VersionRow version) {
    if (slotsMax == 0 || row.length > KEY_BYTES_MAX) {
      return;
    }
    int checksum = checksum(row);
    int slot = find(row, checksum);
    if (slot < 0) {
      slot = allocate(row, checksum);
    }
    int field = slot * FIELDS;
    fields[field] = version.position().revision();
    fields[field + 1] = version.position().sub();
    fields[field + 2] = version.create();
    fields[field + 3] = version.version();
    fields[field + 4] = version.lease();
  }

  void forget(byte[] row) {
    int slot = find(row, checksum(row));
    if (slot >= 0) {
      checksums[slot] = FREE;
      used--;
    }
  }

  private int checksum(byte[] row) {
    crc.reset();
    crc.update(row, 0, row.length);
    int checksum = (int) crc.getValue();
    return checksum == FREE ? 1 : checksum;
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

  private int allocate(byte[] row, int checksum) {
    if (2 * used >= checksums.length && checksums.length < slotsMax) {
      grow();
    }
    int slot = freeSlot(checksum);
    if (slot < 0) {
      nextVictim = (nextVictim + 1) % SLOTS_PER_SET;
      slot = firstSlot(checksum) + nextVictim;
    } else {
      used++;
    }
    byte[] kept = keys[slot];
    if (kept == null || kept.length <= row.length) {
      kept = new byte[1 + row.length];
      keys[slot] = kept;
    }
    kept[0] = (byte) row.length;
    System.arraycopy(row, 0, kept, 1, row.length);
    checksums[slot] = checksum;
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

  /** Doubles the number of sets. The keys of each set are divided between two new sets, so no key is evicted. */
  private void grow() {
    int[] oldChecksums = checksums;
    byte[][] oldKeys = keys;
    long[] oldFields = fields;
    checksums = new int[2 * oldChecksums.length];
    keys = new byte[checksums.length][];
    fields = new long[checksums.length * FIELDS];
    for (int old = 0; old < oldChecksums.length; old++) {
      if (oldChecksums[old] != FREE) {
        int slot = freeSlot(oldChecksums[old]);
        checksums[slot] = oldChecksums[old];
        keys[slot] = oldKeys[old];
        System.arraycopy(oldFields, old * FIELDS, fields, slot * FIELDS, FIELDS);
      }
    }
  }
}
