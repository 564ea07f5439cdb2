package io.balsa.kv.state;

import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.AppendOnlyFiles;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A batch of rows for the history. The rows are in direct memory, because the values are most of the imported data:
 * RocksDB reads them there without another copy. Not thread-safe.
 */
final class ImportedHistory {
  private static final int FULL_BYTES = 512 << 10;

  /** The rows: the size of the value, the key and the value of each. */
  private ByteBuffer rows = ByteBuffer.allocateDirect(FULL_BYTES + FULL_BYTES / 4);

  void add(HistoryPosition position, EventRow event, CRC32C crc) {
    int valueBytes = event.encodedBytes();
    reserve(Integer.BYTES + Tables.LOG_KEY_BYTES + valueBytes);
    rows.putInt(valueBytes);
    int start = rows.position();
    Tables.putLog(position, rows);
    event.encodeTo(rows);
    crc.update(slice(start, rows.position()));
  }

  private void reserve(int bytes) {
    if (rows.remaining() < bytes) {
      ByteBuffer larger =
          ByteBuffer.allocateDirect(
              Math.addExact(Math.max(rows.capacity(), bytes), rows.position()));
      rows = larger.put(rows.flip());
    }
  }

  private ByteBuffer slice(int from, int to) {
    return rows.duplicate().limit(to).position(from);
  }

  boolean isFull() {
    return rows.position() >= FULL_BYTES;
  }

  /** Moves the rows to the files. */
  void moveTo(AppendOnlyFiles files) {
    int end = rows.position();
    int at = 0;
    while (at < end) {
      int keyAt = at + Integer.BYTES;
      int valueAt = keyAt + Tables.LOG_KEY_BYTES;
      int valueEnd = valueAt + rows.getInt(at);
      files.add(slice(keyAt, valueAt), slice(valueAt, valueEnd));
      at = valueEnd;
    }
    rows.clear();
  }
}
