package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.StoreWrites;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * A cache of segments. A segment contains consecutive current keys, encoded as in a range response. When a large range
 * is read again, each cached segment provides its encoded keys and their number, so its rows aren't read. Any thread
 * may read and add segments. The apply thread invalidates the segments that its writes affect.
 *
 * <p>A cached segment is valid for a revision if none of its keys changed between the read of the segment and that
 * revision. The apply thread therefore reports its writes to the cache before readers can see them. Because a reader
 * may add a segment long after reading it, the cache remembers the most recent writes. The cache rejects a new segment
 * if one of these writes has changed its keys since it was read, or if it was read before the oldest of these writes.
 */
public final class RangeCache {
  private static final int RECENT_WRITES_MAX = 4096;

  /** The maximum size of a remembered row key, so that long keys can't fill the heap. */
  private static final int RECENT_ROW_BYTES_MAX = 256;

  /**
   * The maximum size of a segment with values. Large enough for nearly all segments of a Kubernetes cluster, whose
   * objects have 5 to 10 KB.
   */
  private static final long SEGMENT_BYTES_MAX = 4 << 20;

  /** A segment with values can use at most the cache's size divided by this number. */
  private static final int SEGMENTS_MIN = 16;

  /** The heap size of a segment without its keys and values. */
  private static final int OVERHEAD_BYTES = 250;

  private static final byte[] AFTER_ALL_ROWS = Tables.allLatest().toKey();

  private final long bytesMax;
  private final int leadingZeros;

  /** The segments by their first row. They never overlap. */
  private final ConcurrentNavigableMap<byte[], Segment> segments =
      new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

  private final RemainingCounts remainingCounts = new RemainingCounts();

  // The following fields are guarded by `this`.
  private long bytes;
  private long lentBytes;

  private byte[] lastEvicted = new byte[0];

  private final byte[][] writtenRows = new byte[RECENT_WRITES_MAX][];
  private final long[] writtenRevisions = new long[RECENT_WRITES_MAX];
  private int nextWrite;

  /**
   * Segments of older revisions are rejected, because the cache doesn't remember all writes since then. The revision of
   * the newest write whose key is too long to remember, or initially the revision at which the cache was created.
   */
  private long forgottenRevision;

  /**
   * A segment of consecutive keys. Immutable.
   *
   * @param fromRow the row of the first key
   * @param toRow the row of the first key after the segment
   * @param encoded the keys with their values, encoded as in a response; null if only their number is cached
   * @param revision the revision at which the segment was read. The segment isn't valid for older revisions
   * @param isUpdated whether one of its values has changed since then
   */
  record Segment(
      byte[] fromRow,
      byte[] toRow,
      int keys,
      @Nullable ByteString encoded,
      long revision,
      boolean isUpdated) {

    Segment(byte[] fromRow, byte[] toRow, int keys, @Nullable ByteString encoded, long revision) {
      this(fromRow, toRow, keys, encoded, revision, false);
    }

    Segment updated() {
      return new Segment(fromRow, toRow, keys, null, revision, true);
    }

    boolean covers(byte[] row) {
      return Arrays.compareUnsigned(row, fromRow) >= 0 && Arrays.compareUnsigned(row, toRow) < 0;
    }

    /** Whether all keys of the segment are in a range of rows. */
    boolean isWithin(byte[] from, byte[] to) {
      return Arrays.compareUnsigned(from, fromRow) <= 0 && Arrays.compareUnsigned(toRow, to) <= 0;
    }

    long bytes() {
      int encodedBytes = encoded == null ? 0 : encoded.size();
      return OVERHEAD_BYTES + fromRow.length + toRow.length + encodedBytes;
    }
  }

  /**
   * @param bytesMax the maximum heap size of the segments
   * @param segmentKeys the average number of keys in a segment, a power of two
   * @param revision the current revision. The cache doesn't know which keys were written before
   */
  public RangeCache(long bytesMax, int segmentKeys, long revision) {
    this.bytesMax = bytesMax;
    this.leadingZeros = Integer.numberOfTrailingZeros(segmentKeys);
    this.forgottenRevision = revision;
  }

  RemainingCounts remainingCounts() {
    return remainingCounts;
  }

  /** Whether a segment starts at this row. Depends only on the row's key, so that all reads use the same boundaries. */
  boolean isSegmentStart(byte[] row) {
    // The finalizer of MurmurHash3. Without it, the segments of numbered keys have very different
    // sizes.
    int hash = Arrays.hashCode(row);
    hash = (hash ^ (hash >>> 16)) * 0x85EBCA6B;
    hash = (hash ^ (hash >>> 13)) * 0xC2B2AE35;
    return Integer.numberOfLeadingZeros(hash ^ (hash >>> 16)) >= leadingZeros;
  }

  /** Returns the maximum size of a segment with cached values. For larger segments, only the key count is cached. */
  int segmentBytesMax() {
    return (int) Math.min(SEGMENT_BYTES_MAX, bytesMax / SEGMENTS_MIN);
  }

  /** Whether a segment can be added without evicting others. */
  synchronized boolean hasRoom() {
    return bytes + segmentBytesMax() <= capacity();
  }

  /** Gives up this much of the cache's memory until the next call, and evicts segments if necessary. */
  public synchronized void lend(long totalBytes) {
    lentBytes = totalBytes;
    evict();
  }

  private long capacity() {
    return Math.max(0, bytesMax - lentBytes);
  }

  /** Returns the segment that contains a row and is valid for a revision; null if there is none. */
  @Nullable Segment get(byte[] row, long revision) {
    Segment segment = segments.get(row); // Faster, and usually sufficient.
    if (segment == null) {
      Map.Entry<byte[], Segment> entry = segments.floorEntry(row);
      if (entry == null || !entry.getValue().covers(row)) {
        return null;
      }
      segment = entry.getValue();
    }
    return segment.revision() <= revision ? segment : null;
  }

  /** Whether the segment that starts at this row has been read, and hasn't changed since. */
  boolean isUnchanged(byte[] fromRow) {
    Segment segment = segments.get(fromRow);
    return segment != null && !segment.isUpdated();
  }

  /**
   * Invalidates the segments that a batch has changed. Called by the apply thread before readers can see the batch.
   *
   * @param writes the written rows of the latest table
   */
  public synchronized void onWritten(
      SortedMap<byte[], byte[]> writes, long revisionBefore, long revision) {
    byte[] gapEnd = new byte[0]; // The rows from the previous write up to this one aren't cached.
    for (Map.Entry<byte[], byte[]> write : writes.entrySet()) {
      byte[] row = write.getKey();
      recordWrite(row, revision);
      boolean deleted = StoreWrites.isDeletion(write.getValue());
      if (Arrays.compareUnsigned(row, gapEnd) >= 0) {
        Map.Entry<byte[], Segment> touched = segments.floorEntry(row);
        if (touched != null && touched.getValue().covers(row)) {
          invalidate(
              touched.getValue(),
              !deleted && VersionRow.decodeHeader(write.getValue()).create() <= revisionBefore);
        } else {
          gapEnd = Objects.requireNonNullElse(segments.higherKey(row), AFTER_ALL_ROWS);
        }
      }
      if (deleted && isSegmentStart(row)) {
        // This boundary no longer exists, so the segment that ends at it can't be used again.
        Map.Entry<byte[], Segment> before = segments.lowerEntry(row);
        if (before != null) {
          remove(before.getValue());
        }
      }
    }
  }

  /** @param isUpdate whether the written key existed before and still exists, so that the number of keys remains valid */
  private void invalidate(Segment segment, boolean isUpdate) {
    if (!isUpdate) {
      remove(segment);
    } else if (!segment.isUpdated()) {
      put(segment.updated());
    }
  }

  private void recordWrite(byte[] row, long revision) {
    if (row.length > RECENT_ROW_BYTES_MAX) {
      forgottenRevision = revision;
      return;
    }
    writtenRows[nextWrite] = row;
    writtenRevisions[nextWrite] = revision;
    nextWrite = (nextWrite + 1) % RECENT_WRITES_MAX;
  }

  /** Whether the cache remembers all writes since a revision, so that it can accept segments that were read at it. */
  synchronized boolean accepts(long revision) {
    return revision >= forgottenRevision && writtenRevisions[nextWrite] <= revision;
  }

  /**
   * Adds segments, except those that may have changed since they were read.
   *
   * @param newSegments the segments by their first row, at least one; modified by the call
   */
  synchronized void add(NavigableMap<byte[], Segment> newSegments, long revision) {
    if (!accepts(revision)) {
      return;
    }
    // Most writes are in other ranges. Skipping them quickly matters, because the apply thread may
    // wait for the lock.
    byte[] fromRow = newSegments.firstKey();
    byte[] toRow = newSegments.lastEntry().getValue().toRow();
    int index = Math.floorMod(nextWrite - 1, RECENT_WRITES_MAX);
    while (writtenRevisions[index] > revision) {
      byte[] row = writtenRows[index];
      if (Arrays.compareUnsigned(fromRow, row) <= 0 && Arrays.compareUnsigned(row, toRow) <= 0) {
        removeWritten(newSegments, row);
      }
      index = Math.floorMod(index - 1, RECENT_WRITES_MAX);
    }
    for (Segment segment : newSegments.values()) {
      if (!lacksCachedValues(segment, segments.get(segment.fromRow()))) {
        put(segment);
      }
    }
    evict();
  }

  /**
   * Removes the segment that contains a written row. Also removes the preceding segment if it ends at this row, because
   * deleting the row merges the two segments.
   */
  private static void removeWritten(NavigableMap<byte[], Segment> newSegments, byte[] row) {
    Map.Entry<byte[], Segment> touched = newSegments.floorEntry(row);
    if (touched != null && touched.getValue().covers(row)) {
      newSegments.remove(touched.getKey());
    }
    Map.Entry<byte[], Segment> before = newSegments.lowerEntry(row);
    if (before != null && Arrays.equals(before.getValue().toRow(), row)) {
      newSegments.remove(before.getKey());
    }
  }

  /** Returns whether the new segment has only a key count, while the cached one also contains the values. */
  private static boolean lacksCachedValues(Segment segment, @Nullable Segment cached) {
    return cached != null
        && cached.encoded() != null
        && segment.encoded() == null
        && Arrays.equals(cached.toRow(), segment.toRow());
  }

  private void put(Segment segment) {
    Segment before = segments.put(segment.fromRow(), segment);
    bytes += segment.bytes() - (before == null ? 0 : before.bytes());
  }

  private void remove(Segment segment) {
    if (segments.remove(segment.fromRow(), segment)) {
      bytes -= segment.bytes();
    }
  }

  /** Evicts segments in key order. This is nearly as effective as LRU, but reads need no bookkeeping. */
  private void evict() {
    while (bytes > capacity()) {
      Map.Entry<byte[], Segment> next = segments.higherEntry(lastEvicted);
      if (next == null) {
        next = segments.firstEntry();
      }
      lastEvicted = next.getKey();
      remove(next.getValue());
    }
  }

  /** The heap size of the segments. */
  public synchronized long bytes() {
    return bytes;
  }
}
