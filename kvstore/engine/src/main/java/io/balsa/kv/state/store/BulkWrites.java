package io.balsa.kv.state.store;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * Puts and deletions for {@link RocksStore#writeFile}. Only the last write to a key takes effect. The rows are in a hash
 * table without objects, and are only sorted when they are written, so that adding a row costs a fraction of
 * {@link StoreWrites}. Not thread-safe, but lookups are possible while the rows are written.
 */
public final class BulkWrites {
  /** The size of a row without its key and value: the checksum of the key, and the sizes of both. */
  private static final int HEADER_BYTES = 3 * Integer.BYTES;

  /** The size of a value that marks a deletion. */
  private static final int DELETED = -1;

  /** If a later row replaced a row, its size is this number minus the size of the value. */
  private static final int REPLACED = -2;

  /** The expected size of a row, as the table of slots should rarely grow. */
  private static final int ROW_BYTES = 32;

  /** The rows in the order of their first writes, with superseded ones between them. */
  private ByteBuffer rows;

  /** A hash table with linear probing: the offset of a row plus 1, or 0 for a free slot. */
  private int[] slots;

  private int count;
  private final CRC32C crc = new CRC32C();

  /** @param expectedBytes the expected size of all rows */
  public BulkWrites(int expectedBytes) {
    this.rows = ByteBuffer.allocate(expectedBytes);
    this.slots = new int[2 * Integer.highestOneBit(Math.max(1, expectedBytes / ROW_BYTES))];
  }

  public void put(byte[] key, byte[] value) {
    write(key, value, value.length);
  }

  public void delete(byte[] key) {
    write(key, new byte[0], DELETED);
  }

  private void write(byte[] key, byte[] value, int valueSize) {
    int checksum = checksum(key);
    int slot = slotOf(key, checksum);
    if (slots[slot] == 0) {
      count++;
    } else if (rows.getInt(valueSizeAt(slots[slot] - 1)) == valueSize) {
      rows.put(valueAt(slots[slot] - 1), value);
      return;
    } else {
      int replaced = valueSizeAt(slots[slot] - 1);
      rows.putInt(replaced, REPLACED - Math.max(0, rows.getInt(replaced)));
    }
    reserve(HEADER_BYTES + key.length + value.length);
    slots[slot] = rows.position() + 1;
    rows.putInt(checksum).putInt(key.length).putInt(valueSize).put(key).put(value);
    if (2 * count > slots.length) {
      growTable();
    }
  }

  private void reserve(int bytes) {
    if (rows.remaining() < bytes) {
      int needed = Math.addExact(rows.position(), bytes);
      rows = ByteBuffer.allocate(Math.max(needed, 2 * rows.capacity())).put(rows.flip());
    }
  }

  private void growTable() {
    int[] old = slots;
    slots = new int[2 * old.length];
    for (int row : old) {
      if (row != 0) {
        int slot = firstSlot(rows.getInt(row - 1));
        while (slots[slot] != 0) {
          slot = nextSlot(slot);
        }
        slots[slot] = row;
      }
    }
  }

  /** Returns the slot of a key, or the free slot where it belongs. */
  private int slotOf(byte[] key, int checksum) {
    int slot = firstSlot(checksum);
    while (slots[slot] != 0 && !isKey(slots[slot] - 1, key, checksum)) {
      slot = nextSlot(slot);
    }
    return slot;
  }

  private int checksum(byte[] key) {
    crc.reset();
    crc.update(key, 0, key.length);
    return (int) crc.getValue();
  }

  private int firstSlot(int checksum) {
    return checksum & slots.length - 1;
  }

  private int nextSlot(int slot) {
    return slot + 1 & slots.length - 1;
  }

  private boolean isKey(int row, byte[] key, int checksum) {
    int keyAt = row + HEADER_BYTES;
    return rows.getInt(row) == checksum
        && keySize(row) == key.length
        && Arrays.equals(rows.array(), keyAt, keyAt + key.length, key, 0, key.length);
  }

  private int keySize(int row) {
    return rows.getInt(row + Integer.BYTES);
  }

  private static int valueSizeAt(int row) {
    return row + 2 * Integer.BYTES;
  }

  private int valueAt(int row) {
    return row + HEADER_BYTES + keySize(row);
  }

  /** Whether there is a put or a deletion of a key. */
  public boolean contains(byte[] key) {
    return slots[slotOf(key, checksum(key))] != 0;
  }

  /** Returns the value of a key; null if the key is deleted or not contained. */
  public byte @Nullable [] get(byte[] key) {
    int row = slots[slotOf(key, checksum(key))] - 1;
    if (row < 0 || rows.getInt(valueSizeAt(row)) == DELETED) {
      return null;
    }
    int valueAt = valueAt(row);
    return Arrays.copyOfRange(rows.array(), valueAt, valueAt + rows.getInt(valueSizeAt(row)));
  }

  /** The memory of the rows. */
  public int bytes() {
    return rows.position();
  }

  public boolean isEmpty() {
    return count == 0;
  }

  public void clear() {
    rows.clear();
    Arrays.fill(slots, 0);
    count = 0;
  }

  /** Adds all rows to a file, in the order of their keys. */
  void writeTo(SstFileWriter file) throws RocksDBException {
    ByteBuffer all = ByteBuffer.allocateDirect(rows.position()).put(rows.duplicate().flip());
    ByteBuffer key = all.duplicate();
    ByteBuffer value = all.duplicate();
    for (int row : sorted()) {
      int keyAt = row + HEADER_BYTES;
      int valueAt = valueAt(row);
      int valueSize = rows.getInt(valueSizeAt(row));
      if (valueSize == DELETED) {
        file.delete(Arrays.copyOfRange(rows.array(), keyAt, valueAt));
      } else {
        key.limit(valueAt).position(keyAt);
        value.limit(valueAt + valueSize).position(valueAt);
        file.put(key, value);
      }
    }
  }

  /** Returns the offsets of the rows in the order of their keys. */
  private Integer[] sorted() {
    Integer[] order = new Integer[count];
    int next = 0;
    int row = 0;
    while (row < rows.position()) {
      int valueSize = rows.getInt(valueSizeAt(row));
      boolean isReplaced = valueSize <= REPLACED;
      if (!isReplaced) {
        order[next++] = row;
      }
      row = valueAt(row) + Math.max(0, isReplaced ? REPLACED - valueSize : valueSize);
    }
    byte[] bytes = rows.array();
    Comparator<Integer> byKey =
        (one, other) ->
            Arrays.compareUnsigned(
                bytes,
                one + HEADER_BYTES,
                valueAt(one),
                bytes,
                other + HEADER_BYTES,
                valueAt(other));
    Arrays.sort(order, byKey);
    return order;
  }
}
