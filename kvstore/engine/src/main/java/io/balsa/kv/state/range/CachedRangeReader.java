package io.balsa.kv.state.range;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.VersionCursor;
import io.balsa.kv.state.range.RangeCache.Segment;
import io.balsa.kv.state.range.RemainingCounts.Checkpoints;
import io.balsa.kv.state.range.RemainingCounts.ListId;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys of a range in ascending order, as they were at one revision, into an encoded response. It uses cached
 * segments where possible, reads all other rows from the store, and caches the segments that it has read. Used for a
 * single range or page. Not thread-safe.
 */
final class CachedRangeReader {
  /** New segments are collected and added to the cache when their number or total size reaches its limit. */
  private static final int NEW_SEGMENTS_MAX = 256;

  private static final int NEW_BYTES_MAX = 1 << 20;

  /** Using this many cached segments takes about as long as visiting a row in the store. */
  private static final int SEGMENTS_PER_ROW = 8;

  private final MvccReader reader;
  private final RangeCache cache;
  private final RangeEncoder encoder;
  private final Selection selection;

  private final NavigableMap<byte[], Segment> newSegments = new TreeMap<>(Arrays::compareUnsigned);
  private long newBytes;
  private long count;
  private long cachedSegments;

  private @Nullable Checkpoints earlierCounts;
  private final Checkpoints newCounts = new Checkpoints();

  /** The number of keys in the rest of the range, if {@link #earlierCounts} has it from an earlier page; otherwise -1. */
  private long remaining = RemainingCounts.UNKNOWN;

  /** The first row of the segment that is being read; null before the first segment boundary. */
  private byte @Nullable [] segmentStart;

  private long countAtStart;
  private int firstPart;

  /** Whether the values of the segment that is being read will be cached. The response must contain all of them. */
  private boolean isSegmentEncoded;

  /** Whether the current segment's values will probably stay in the range cache, so that the store needn't cache them, too. */
  private boolean isSegmentLasting;

  /**
   * What the response contains.
   *
   * @param revision the revision at which the range is read
   * @param keysMax the maximum number of keys
   * @param bytesMax no key is added to a response of at least this size
   */
  record Selection(long revision, boolean withValues, long keysMax, long bytesMax) {}

  CachedRangeReader(
      MvccReader reader, RangeCache cache, RangeEncoder encoder, Selection selection) {
    OrderedReader rows = new CacheBypass(reader.rows(), () -> isSegmentLasting);
    this.reader =
        new MvccReader(
            rows, reader.revision(), reader.compacted(), reader.cache(), reader.isApplying());
    this.cache = cache;
    this.encoder = encoder;
    this.selection = selection;
  }

  /** Reads the selected keys, counts the remaining ones, and returns the number of all keys in the range. */
  long readAndCount(ByteString key, ByteString end) {
    Span span = Tables.latest(key, end);
    ListId list = new ListId(selection.revision(), end);
    earlierCounts = cache.remainingCounts().get(list);
    byte[] at = span.fromKey();
    while (Arrays.compareUnsigned(at, span.toKey()) < 0 && !countsRestFrom(at)) {
      at = advance(at, end, span.toKey(), false);
    }
    addToCache();
    if (remaining >= 0) {
      return count + remaining;
    }
    if (selection.keysMax() > 0) { // Otherwise, no further pages follow.
      cache.remainingCounts().add(list, newCounts, count);
    }
    return count;
  }

  /** Returns whether the response is complete, because an earlier page has counted the keys from this row on. */
  private boolean countsRestFrom(byte[] row) {
    if (!isFull()) {
      return false;
    }
    newCounts.offer(row, count);
    remaining = earlierCounts == null ? RemainingCounts.UNKNOWN : earlierCounts.remainingFrom(row);
    return remaining >= 0;
  }

  /** Reads the selected keys. Returns the first key after them, or null if there is none in the range. */
  @Nullable ByteString readPage(ByteString key, ByteString end) {
    Span span = Tables.latest(key, end);
    byte[] at = span.fromKey();
    while (Arrays.compareUnsigned(at, span.toKey()) < 0 && !isFull()) {
      at = advance(at, end, span.toKey(), true);
    }
    addToCache();
    return Arrays.compareUnsigned(at, span.toKey()) < 0 ? Tables.latestKey(at) : null;
  }

  /** The number of keys that were read or counted. */
  long count() {
    return count;
  }

  private boolean isFull() {
    return count >= selection.keysMax() || encoder.size() >= selection.bytesMax();
  }

  /** Reads or counts the next keys. Returns the row of the first key after them, or {@code toRow} or a later row. */
  private byte[] advance(byte[] row, ByteString end, byte[] toRow, boolean isPage) {
    Segment cached = findUsable(row, toRow);
    return cached == null ? readRows(row, end, toRow, isPage) : useCached(cached, row, toRow);
  }

  /** Returns the cached segment that contains a row; null if the row must be read from the store. */
  private @Nullable Segment findUsable(byte[] row, byte[] toRow) {
    Segment segment = cache.get(row, selection.revision());
    if (segment == null) {
      return null;
    }
    boolean hasKeys = segment.encoded() != null;
    boolean suffices =
        isFull() ? hasKeys || segment.isWithin(row, toRow) : hasKeys && selection.withValues();
    return suffices ? segment : null;
  }

  private byte[] useCached(Segment segment, byte[] row, byte[] toRow) {
    if (++cachedSegments % SEGMENTS_PER_ROW == 0) {
      encoder.onRow();
    }
    boolean isCountOnly = isFull();
    ByteString encoded = segment.encoded();
    boolean fits =
        isCountOnly
            || (encoded != null
                && count + segment.keys() <= selection.keysMax()
                && encoder.size() + encoded.size() <= selection.bytesMax());
    if (encoded == null || (fits && segment.isWithin(row, toRow))) {
      if (!isCountOnly && encoded != null) {
        encoder.add(encoded);
      }
      count += segment.keys();
      return segment.toRow();
    }
    boolean endsInside = Arrays.compareUnsigned(toRow, segment.toRow()) < 0;
    SegmentSlice slice =
        SegmentSlice.of(
            encoded,
            Tables.latestKey(row),
            endsInside ? Tables.latestKey(toRow) : null,
            isCountOnly ? Long.MAX_VALUE : selection.keysMax() - count,
            isCountOnly ? Long.MAX_VALUE : selection.bytesMax() - encoder.size());
    if (!isCountOnly) {
      encoder.add(encoded.substring(slice.from(), slice.to()));
    }
    count += slice.keys();
    ByteString next = slice.next();
    return next != null ? Tables.latest(next) : endsInside ? toRow : segment.toRow();
  }

  /** Reads rows up to the next usable segment or {@code toRow}, and returns the row at which it stopped. */
  private byte[] readRows(byte[] fromRow, ByteString end, byte[] toRow, boolean isPage) {
    segmentStart = null;
    isSegmentLasting = false;
    try (VersionCursor keys = reader.at(selection.revision(), Tables.latestKey(fromRow), end)) {
      while (keys.next()) {
        encoder.onRow();
        byte[] row = keys.row();
        if (cache.isSegmentStart(row)) {
          endSegment(row, count, encoder, firstPart);
          if ((isPage ? isFull() : countsRestFrom(row)) || findUsable(row, toRow) != null) {
            return row;
          }
          startSegment(row, isPage);
        }
        if (!isFull()) {
          keys.readInto(encoder, selection.withValues());
        } else if (isPage) {
          finishSegment(keys, row, cache.segmentBytesMax());
          return row;
        } else if (isSegmentLasting && count > countAtStart) {
          finishSegment(keys, row, Math.min(cache.segmentBytesMax(), encoder.size()));
          return row;
        } else {
          isSegmentEncoded = false;
          isSegmentLasting = false;
        }
        count++;
      }
    }
    return toRow;
  }

  /**
   * Reads the rest of a segment when a page is full, because only whole segments can be cached. The response doesn't
   * contain these keys. Gives up after {@code bytesMax}.
   */
  private void finishSegment(VersionCursor keys, byte[] nextRow, long bytesMax) {
    if (segmentStart == null || !selection.withValues() || !cache.accepts(selection.revision())) {
      return;
    }
    RangeEncoder segment = encoder.fork(firstPart);
    long sizeMax = segment.size() + bytesMax;
    long countAtEnd = count;
    byte[] row = nextRow;
    while (row != null && !cache.isSegmentStart(row) && segment.size() <= sizeMax) {
      if (isSegmentEncoded) {
        keys.readInto(segment, true);
      }
      countAtEnd++;
      row = keys.next() ? keys.row() : null;
    }
    if (row != null && cache.isSegmentStart(row)) {
      endSegment(row, countAtEnd, segment, 0);
    }
  }

  /**
   * Begins a new segment at this row. A page of a range stream caches the values only if an earlier read has left this segment
   * cached and unchanged, because most streams are a starting client's only list.
   */
  private void startSegment(byte[] row, boolean isPage) {
    segmentStart = row;
    countAtStart = count;
    firstPart = encoder.finishPart();
    boolean isStable = selection.withValues() && cache.isUnchanged(row);
    isSegmentEncoded = isPage ? isStable : selection.withValues();
    isSegmentLasting = isStable && cache.hasRoom();
  }

  private void endSegment(byte[] nextRow, long countAtEnd, RangeEncoder source, int fromPart) {
    if (segmentStart == null) {
      return;
    }
    ByteString encoded = isSegmentEncoded ? source.copyOf(fromPart, cache.segmentBytesMax()) : null;
    int keys = (int) (countAtEnd - countAtStart);
    Segment segment = new Segment(segmentStart, nextRow, keys, encoded, selection.revision());
    newSegments.put(segmentStart, segment);
    newBytes += segment.bytes();
    if (newSegments.size() >= NEW_SEGMENTS_MAX || newBytes >= NEW_BYTES_MAX) {
      addToCache();
    }
  }

  private void addToCache() {
    if (!newSegments.isEmpty()) {
      cache.add(newSegments, selection.revision());
      newSegments.clear();
      newBytes = 0;
    }
  }
}
