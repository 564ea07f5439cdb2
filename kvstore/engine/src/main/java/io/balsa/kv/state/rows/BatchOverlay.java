package io.balsa.kv.state.rows;

import io.balsa.kv.model.Stamp;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreWrites;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a store snapshot with the writes of the current batch on top, so that each command sees the changes of
 * the commands before it. The writes of a failed command can be rolled back. Confined to one thread.
 */
public final class BatchOverlay implements OrderedReader {
  private final OrderedReader base;
  private final VersionCache versionCache;
  private final StoreWrites writes = new StoreWrites();

  /** The writes of the current command, in order. */
  private final List<UndoEntry> undoLog = new ArrayList<>();

  private long bytes;

  /**
   * @param value empty for a deletion
   * @param previous the result of {@link StoreWrites#lookup} for the key before this write
   */
  private record UndoEntry(byte[] key, byte[] value, byte @Nullable [] previous) {}

  /** @param versionCache the newest versions in {@code base}; the caller must update the cache with each write */
  public BatchOverlay(OrderedReader base, VersionCache versionCache) {
    this.base = base;
    this.versionCache = versionCache;
  }

  /** Invariant: a cached version always equals the version in the rows. */
  public VersionCache versionCache() {
    return versionCache;
  }

  public void put(byte[] key, byte[] value) {
    undoLog.add(new UndoEntry(key, value, writes.put(key, value)));
    bytes += key.length + value.length;
  }

  /** Adds an event to the history. Returns an equal event that retains only its row, and not the command's array. */
  public EventRow putEvent(HistoryPosition position, EventRow event, Stamp stamp) {
    byte[] row = event.encode(stamp);
    put(Tables.log(position.revision(), position.sub()), row);
    return EventRow.decode(row);
  }

  public void delete(byte[] key) {
    undoLog.add(new UndoEntry(key, Tables.EMPTY_VALUE, writes.delete(key)));
    bytes += key.length;
  }

  /** An upper bound for the size of the writes: a row that was written twice counts twice. */
  public long bytes() {
    return bytes;
  }

  /** Adds the current command's writes to the checksum. They can't be rolled back afterwards. */
  public void commit(CRC32C crc) {
    for (UndoEntry row : undoLog) {
      crc.update(row.key());
      crc.update(row.value());
    }
    undoLog.clear();
  }

  /** Reverts the writes since the last {@link #commit}. */
  public void rollBack() {
    for (int i = undoLog.size() - 1; i >= 0; i--) {
      writes.restore(undoLog.get(i).key(), undoLog.get(i).previous());
      versionCache.forget(undoLog.get(i).key());
    }
    undoLog.clear();
  }

  public StoreWrites writes() {
    return writes;
  }

  /** Returns how many more rows a range contains than it would without the writes. */
  public long rowsAdded(byte[] fromKey, byte[] toKey) {
    long added = 0;
    for (Map.Entry<byte[], byte[]> write :
        writes.between(fromKey, toKey, Direction.UP).entrySet()) {
      boolean exists = !StoreWrites.isDeletion(write.getValue());
      boolean existed = base.getValuePrefix(write.getKey(), 0) != null;
      added += (exists ? 1 : 0) - (existed ? 1 : 0);
    }
    return added;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    byte[] write = writes.lookup(key);
    if (write == null) {
      return base.get(key);
    }
    return StoreWrites.isDeletion(write) ? null : write;
  }

  @Override
  public byte @Nullable [] getValuePrefix(byte[] key, int bytesMax) {
    return writes.lookup(key) == null ? base.getValuePrefix(key, bytesMax) : get(key);
  }

  /** The overlay must not be written to while the cursor is open. */
  @Override
  public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
    StoreCursor rows = base.cursor(fromKey, toKey, direction);
    var written = writes.between(fromKey, toKey, direction);
    return written.isEmpty()
        ? rows
        : new MergingCursor(rows, written.entrySet().iterator(), direction);
  }

  /** Merges the base rows with the batch's writes in key order. If both contain a key, the write takes precedence. */
  private static final class MergingCursor implements StoreCursor {
    private final StoreCursor rows;
    private final Iterator<Map.Entry<byte[], byte[]>> writes;
    private final Direction direction;
    private byte @Nullable [] rowKey;
    private Map.@Nullable Entry<byte[], byte[]> write;
    private byte @Nullable [] key;
    private boolean onWrite;

    MergingCursor(
        StoreCursor rows, Iterator<Map.Entry<byte[], byte[]>> writes, Direction direction) {
      this.rows = rows;
      this.writes = writes;
      this.direction = direction;
      nextRow();
      nextWrite();
    }

    private void nextRow() {
      rowKey = rows.next() ? rows.key() : null;
    }

    private void nextWrite() {
      write = writes.hasNext() ? writes.next() : null;
    }

    @Override
    public boolean next() {
      advance();
      while (write != null) {
        int order = rowKey == null ? -1 : compare(write.getKey(), rowKey);
        if (order > 0) {
          break;
        }
        if (order == 0) {
          nextRow();
        }
        if (!StoreWrites.isDeletion(write.getValue())) {
          onWrite = true;
          key = write.getKey();
          return true;
        }
        nextWrite();
      }
      onWrite = false;
      key = rowKey;
      return key != null;
    }

    private void advance() {
      if (key == null) {
        return;
      }
      if (onWrite) {
        nextWrite();
      } else {
        nextRow();
      }
    }

    private int compare(byte[] one, byte[] other) {
      int order = Arrays.compareUnsigned(one, other);
      return direction == Direction.UP ? order : -order;
    }

    @Override
    public byte[] key() {
      if (key == null) {
        throw new NoSuchElementException("the cursor is not on a row");
      }
      return key;
    }

    @Override
    public byte[] value() {
      if (onWrite && write != null) {
        return write.getValue();
      }
      return rows.value();
    }

    @Override
    public byte[] valuePrefix(int bytesMax) {
      if (onWrite && write != null) {
        byte[] value = write.getValue();
        return Arrays.copyOf(value, Math.min(value.length, bytesMax));
      }
      return rows.valuePrefix(bytesMax);
    }

    @Override
    public void close() {
      rows.close();
    }
  }
}
