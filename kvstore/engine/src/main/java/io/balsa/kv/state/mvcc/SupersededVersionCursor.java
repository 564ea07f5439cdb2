package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.raft.invariant.Invariant;
import org.jspecify.annotations.Nullable;

/**
 * Finds superseded versions in the index. For each key of a range, in ascending order, it returns the oldest indexed
 * version that was superseded after a given revision. Keys without such a version are skipped. The index stores the
 * rows of a key together, newest first, and the cursor reads only a few of them per key. Not thread-safe.
 */
final class SupersededVersionCursor implements AutoCloseable {
  private final OrderedReader reader;
  private final byte[] toRow;
  private final long revision;
  private StoreCursor index;
  private boolean isStarted;

  /** The next index row; null at the end. */
  private byte @Nullable [] next;

  private @Nullable ByteString key;
  private @Nullable VersionRow version;

  SupersededVersionCursor(OrderedReader reader, Span span, long revision) {
    this.reader = reader;
    this.toRow = span.toKey();
    this.revision = revision;
    this.index = reader.cursor(span.fromKey(), toRow, Direction.UP);
  }

  void next() {
    if (!isStarted) { // A read that fails in the constructor would leave the cursor open.
      isStarted = true;
      step();
    }
    key = null;
    version = null;
    while (next != null && version == null) {
      byte[] newest = next;
      if (Tables.indexRevision(newest) > revision) {
        key = Tables.indexKey(newest);
        version = VersionRow.decode(index.value());
      }
      step();
      if (next != null && Tables.isSameIndexKey(next, newest)) {
        if (Tables.indexRevision(next) > revision) {
          version = firstSuperseded(newest);
        }
        index.close();
        index = reader.cursor(Tables.afterIndexKey(newest), toRow, Direction.UP);
        step();
      }
    }
  }

  private void step() {
    next = index.next() ? index.key() : null;
  }

  private VersionRow firstSuperseded(byte[] row) {
    Span after = Tables.indexAfter(row, revision);
    try (StoreCursor superseded = reader.cursor(after.fromKey(), after.toKey(), Direction.DOWN)) {
      Invariant.check(
          superseded.next(),
          "the snapshot no longer contains an index row that it returned before");
      return VersionRow.decode(superseded.value());
    }
  }

  /** The current key; null at the end. */
  @Nullable ByteString key() {
    return key;
  }

  /** The current key's version; null at the end. */
  @Nullable VersionRow version() {
    return version;
  }

  @Override
  public void close() {
    index.close();
  }
}
