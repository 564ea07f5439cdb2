package io.balsa.raft.file;

import io.balsa.raft.model.DataCorruptionException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads a segment's frames in order, up to the first that is invalid or breaks the checksum chain. Not thread-safe. */
final class SegmentScan {
  private static final int WINDOW_BYTES = 1 << 20;
  private static final byte[] BLANK_PAGE = new byte[Segment.PAGE_BYTES];

  private final Segment segment;
  private final long sizeBytes;

  /** The part of the file that is in memory. It starts at offset {@code windowAt}. */
  private ByteBuffer window = ByteBuffer.allocate(0);

  private long windowAt;

  /** The offset after the last valid frame. */
  private long offset = Segment.HEADER_BYTES;

  private int chain;

  /** The offset up to which the log was durable when the last valid frame was written. */
  private long durableBefore;

  SegmentScan(Segment segment) {
    this.segment = segment;
    this.sizeBytes = segment.size();
  }

  long offset() {
    return offset;
  }

  /** Returns the offset up to which the data is known to be durable. Later data may be only in the page cache. */
  long durableBefore() {
    return durableBefore;
  }

  Segment segment() {
    return segment;
  }

  /** Returns the checksum of the last valid frame. */
  int chain() {
    return chain;
  }

  /** Returns the body of the next frame, or null at the end. The body can be used only until the next call. */
  @Nullable Body next() {
    if (!isFrame(offset)) {
      return null;
    }
    int at = (int) (offset - windowAt);
    if (RecordFrame.chain(window, at) != chain) {
      return null;
    }
    int bodyBytes = RecordFrame.bodyBytes(window, at);
    long bodyAt = offset + RecordFrame.HEADER_BYTES;
    chain = RecordFrame.checksumAt(window, at);
    durableBefore = RecordFrame.durableThrough(window, at);
    offset += RecordFrame.sizeOf(bodyBytes);
    int from = at + RecordFrame.HEADER_BYTES;
    return new Body(
        window.duplicate().limit(from + bodyBytes).position(from).slice(), bodyAt, false);
  }

  /**
   * The body of a frame and its offset in the file.
   *
   * @param isSummary whether it comes from a {@link SegmentSummary}, and lacks the payloads of commands
   */
  record Body(ByteBuffer bytes, long offset, boolean isSummary) {}

  /**
   * The data after the valid frames.
   *
   * @param hasData whether any data was written after the valid frames, apart from the remains of a recycled segment
   * @param durableThrough the highest {@code durableThrough} of all valid frames in this data; 0 if no frame is valid
   */
  record Tail(boolean hasData, long durableThrough) {}

  /**
   * Searches the data after the valid frames for further frames, which can start at any multiple of 8. Ignores the
   * remains of a recycled segment. These remains start at a page boundary, because each write pads its last page with
   * zeros.
   */
  Tail scanTail() {
    boolean hasData = !isBlank(offset, Math.min(sizeBytes, Segment.pageEnd(offset)));
    long durableThrough = 0;
    long at = offset;
    while (at + RecordFrame.HEADER_BYTES <= sizeBytes) {
      ensure(at, RecordFrame.HEADER_BYTES);
      boolean isTagged =
          RecordFrame.isTagged(window, (int) (at - windowAt), segment.positionOf(at));
      hasData |= isTagged;
      if (isTagged && isFrame(at)) {
        int in = (int) (at - windowAt);
        durableThrough = Math.max(durableThrough, RecordFrame.durableThrough(window, in));
        at += RecordFrame.sizeOf(RecordFrame.bodyBytes(window, in));
      } else {
        at = nextCandidate(at + 8);
      }
    }
    return new Tail(hasData, durableThrough);
  }

  /** Skips a blank page, except for the headers that would extend beyond it. Most of a new segment is blank. */
  private long nextCandidate(long at) {
    long end = at + BLANK_PAGE.length;
    boolean isBlankPage = at % BLANK_PAGE.length == 0 && end <= sizeBytes && isBlank(at, end);
    return isBlankPage ? end - RecordFrame.HEADER_BYTES : at;
  }

  /** Returns whether a range within one page contains only zeros. */
  private boolean isBlank(long from, long end) {
    int bytes = (int) (end - from);
    ensure(from, bytes);
    int in = (int) (from - windowAt);
    return Arrays.equals(window.array(), in, in + bytes, BLANK_PAGE, 0, bytes);
  }

  /** Returns whether a valid frame starts at this offset. If so, the window contains the whole frame. */
  private boolean isFrame(long at) {
    if (at + RecordFrame.HEADER_BYTES > sizeBytes) {
      return false;
    }
    ensure(at, RecordFrame.HEADER_BYTES);
    int bodyBytes = RecordFrame.bodyBytes(window, (int) (at - windowAt));
    boolean possible = bodyBytes > 0 && RecordFrame.sizeOf(bodyBytes) <= sizeBytes - at;
    if (!possible || !RecordFrame.isTagged(window, (int) (at - windowAt), segment.positionOf(at))) {
      return false; // before a buffer of an invalid size is allocated (trap Z6)
    }
    ensure(at, (int) RecordFrame.sizeOf(bodyBytes));
    return RecordFrame.isIntact(window, (int) (at - windowAt), segment.positionOf(at));
  }

  private void ensure(long at, int bytes) {
    if (at >= windowAt && at + bytes <= windowAt + window.limit()) {
      return;
    }
    int size = (int) Math.min(Math.max(bytes, WINDOW_BYTES), sizeBytes - at);
    window = size <= window.capacity() ? window.clear().limit(size) : ByteBuffer.allocate(size);
    windowAt = at;
    segment.read(window, at);
    if (window.position() < bytes) {
      throw new DataCorruptionException(segment.path() + " was truncated while it was being read");
    }
    window.flip();
  }
}
