package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.Prefetcher;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Prefetches the values of the next keys once a scan waits for the disk. Values are stored in the order of their writes, so each
 * is at another place. The window grows with the scan, so a short page loads little that it doesn't need. Not thread-safe.
 */
final class ReadAheadCursor implements VersionCursor {
  // The duration above which a read counts as slow. A read from memory takes less, including the
  // decompression.
  private static final long SLOW_NANOS = 200_000;
  private static final long SLOW_NANOS_PER_BYTE = 2;

  /**
   * Prefetching starts after two slow reads within this number of reads. A single slow read may only mean that the thread was
   * descheduled.
   */
  private static final int SLOW_DISTANCE_MAX = 4;

  private static final int WINDOW_KEYS_MAX = 128;
  private static final long WINDOW_BYTES_MAX = 2 << 20;

  private final VersionCursor keys;
  private final Function<ByteString, VersionCursor> scanFrom;
  private final Prefetcher prefetcher;
  private long reads;
  private long readBytes;
  private long lastSlowRead = -SLOW_DISTANCE_MAX;

  /** The number of keys, from the current one on, whose values are already prefetched. */
  private long covered;

  /** @param scanFrom opens a second cursor over the same range, from a key on */
  ReadAheadCursor(
      VersionCursor keys, Function<ByteString, VersionCursor> scanFrom, Prefetcher prefetcher) {
    this.keys = keys;
    this.scanFrom = scanFrom;
    this.prefetcher = prefetcher;
  }

  @Override
  public boolean next() {
    covered--;
    return keys.next();
  }

  @Override
  public ByteString value(VersionRow version) {
    if (version.knownValue() != null) {
      return keys.value(version);
    }
    long start = prefetcher.nanoTime();
    ByteString value = keys.value(version);
    reads++;
    readBytes += value.size();
    if (prefetcher.nanoTime() - start > SLOW_NANOS + SLOW_NANOS_PER_BYTE * value.size()) {
      if (covered <= 0 && reads - lastSlowRead <= SLOW_DISTANCE_MAX) {
        prefetch();
      }
      lastSlowRead = reads;
    }
    return value;
  }

  private void prefetch() {
    long fitting = WINDOW_BYTES_MAX / Math.max(1, readBytes / reads);
    covered = Math.min(Math.min(2 * reads, WINDOW_KEYS_MAX), fitting);
    List<byte[]> rows = new ArrayList<>();
    try (VersionCursor ahead = scanFrom.apply(key())) {
      for (int i = 0; i < covered && ahead.next(); i++) {
        VersionRow version = ahead.version(true);
        if (i > 0 && version.knownValue() == null) {
          rows.add(Tables.log(version.position().revision(), version.position().sub()));
        }
      }
    }
    prefetcher.load(rows);
  }

  @Override
  public ByteString key() {
    return keys.key();
  }

  @Override
  public byte[] row() {
    return keys.row();
  }

  @Override
  public VersionRow version(boolean withValue) {
    return keys.version(withValue);
  }

  @Override
  public void close() {
    keys.close();
  }
}
