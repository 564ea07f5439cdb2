package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the keys that existed at an old revision, in ascending order. For a key that hasn't changed since that
 * revision, the cursor returns the newest version. For a key that has changed, the cursor follows a few links back to
 * the version that was current at the revision. The links start at the oldest indexed version that was superseded after
 * the revision, or at the newest version if there is no such version. Not thread-safe.
 */
final class HistoricalCursor implements VersionCursor {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final MvccReader reader;
  private final long revision;
  private final StoreCursor latest;
  private final SupersededVersionCursor ended;

  /** The current key of the cursor {@link #latest}; null at the end of the cursor. */
  private @Nullable ByteString latestKey;

  // Whether each of the two cursors is on the current key.
  private boolean onLatest = true;
  private boolean onEnded = true;

  private @Nullable ByteString key;
  private @Nullable VersionRow version;

  /** Whether the current version is also the key's newest one. Its row can then be read from {@link #latest}. */
  private boolean isNewest;

  HistoricalCursor(MvccReader reader, ByteString key, ByteString end, long revision) {
    this.reader = reader;
    this.revision = revision;
    Span span = Tables.latest(key, end);
    this.latest = reader.rows().cursor(span.fromKey(), span.toKey(), Direction.UP);
    this.ended = new SupersededVersionCursor(reader.rows(), Tables.index(key, end), revision);
  }

  @Override
  public boolean next() {
    do {
      advance();
      version = key == null ? null : find();
    } while (key != null && version == null);
    return key != null;
  }

  private void advance() {
    if (onLatest) {
      latestKey = latest.next() ? Tables.latestKey(latest.key()) : null;
    }
    if (onEnded) {
      ended.next();
    }
    ByteString endedKey = ended.key();
    if (latestKey == null || endedKey == null) {
      onLatest = latestKey != null;
      onEnded = endedKey != null;
    } else {
      int order = ORDER.compare(latestKey, endedKey);
      onLatest = order <= 0;
      onEnded = order >= 0;
    }
    key = onLatest ? latestKey : endedKey;
  }

  /** Returns the current key's version at the revision; null if the key didn't exist. */
  private @Nullable VersionRow find() {
    VersionRow newer = ended.version();
    if (!onEnded || newer == null) {
      newer = VersionRow.decodeHeader(latest.valuePrefix(VersionRow.HEADER_BYTES));
    }
    VersionRow found = newer.at(revision, reader.rows());
    isNewest = !onEnded && found == newer;
    return found;
  }

  @Override
  public ByteString key() {
    if (key == null) {
      throw new IllegalStateException("the cursor is not on a key");
    }
    return key;
  }

  @Override
  public VersionRow version(boolean withValue) {
    return withValue && isNewest
        ? VersionRow.decode(latest.value())
        : Objects.requireNonNull(version, "the cursor is not on a key");
  }

  @Override
  public ByteString value(VersionRow found) {
    return reader.value(key(), found);
  }

  @Override
  public void close() {
    latest.close();
    ended.close();
  }
}
