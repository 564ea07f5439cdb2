package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.StoreCursor;
import org.jspecify.annotations.Nullable;

/** Scans the current keys in order. Only large values need an additional lookup in the history. Not thread-safe. */
final class LatestCursor implements VersionCursor {
  private final MvccReader reader;
  private final StoreCursor rows;

  /** The current row's key, read from the store at most once; null before it is requested. */
  private byte @Nullable [] row;

  LatestCursor(MvccReader reader, StoreCursor rows) {
    this.reader = reader;
    this.rows = rows;
  }

  @Override
  public boolean next() {
    row = null;
    return rows.next();
  }

  @Override
  public VersionRow version(boolean withValue) {
    return withValue
        ? VersionRow.decode(rows.value())
        : VersionRow.decodeHeader(rows.valuePrefix(VersionRow.HEADER_BYTES));
  }

  @Override
  public ByteString value(VersionRow found) {
    return reader.value(key(), found);
  }

  @Override
  public ByteString key() {
    return Tables.latestKey(row());
  }

  @Override
  public byte[] row() {
    byte[] current = row;
    if (current == null) {
      current = rows.key();
      row = current;
    }
    return current;
  }

  @Override
  public void close() {
    rows.close();
  }
}
