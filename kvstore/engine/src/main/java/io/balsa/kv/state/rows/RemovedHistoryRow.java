package io.balsa.kv.state.rows;

import io.balsa.kv.state.store.OrderedReader;
import java.nio.ByteBuffer;

/**
 * The row {@link Tables#HISTORY_REMOVED}, which describes what the compaction has removed.
 *
 * @param before the revision before which history is removed; -1 before the first compaction
 * @param removedBytes the size of all events that were ever removed
 * @param keptDeletionBytes the size of the deletions in the compacted revision itself
 */
public record RemovedHistoryRow(
    long before, long removedBytes, long keptDeletionBytes, RemovedTimes times) {
  public static RemovedHistoryRow load(OrderedReader rows) {
    byte[] row = rows.get(Tables.HISTORY_REMOVED);
    if (row == null) {
      return new RemovedHistoryRow(AppliedStateRow.NEVER_COMPACTED, 0, 0, new RemovedTimes());
    }
    ByteBuffer in = ByteBuffer.wrap(row);
    return new RemovedHistoryRow(in.getLong(), in.getLong(), in.getLong(), RemovedTimes.read(in));
  }

  public byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(3 * Long.BYTES + times.sizeBytes());
    times.writeTo(out.putLong(before).putLong(removedBytes).putLong(keptDeletionBytes));
    return out.array();
  }
}
