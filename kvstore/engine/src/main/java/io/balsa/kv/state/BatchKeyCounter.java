package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.state.range.KeyCounter;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;

/**
 * Counts the current keys of a range, including the changes of a batch. Confined to the apply thread.
 *
 * @param before counts in the state before the batch, with the help of the range cache
 */
record BatchKeyCounter(BatchOverlay rows, KeyCounter before) implements KeyCounter {
  @Override
  public long count(ByteString key, ByteString end, ResultMemory memory) {
    Span span = Tables.latest(key, end);
    return rows.hasSpilled()
        ? rows.count(span.fromKey(), span.toKey())
        : before.count(key, end, reportingProgress(memory))
            + rows.rowsAdded(span.fromKey(), span.toKey());
  }

  private ResultMemory reportingProgress(ResultMemory memory) {
    return new ResultMemory() {
      @Override
      public void reserve(long bytes) {
        memory.reserve(bytes);
      }

      @Override
      public void onRow() {
        rows.onProgress();
      }
    };
  }
}
