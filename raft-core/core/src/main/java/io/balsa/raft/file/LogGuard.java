package io.balsa.raft.file;

import io.balsa.raft.file.format.FileGuard;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;

/**
 * Detects that another program has deleted, replaced or overwritten a segment, for {@link FileLogStore#checkFiles}. Not
 * thread-safe.
 */
final class LogGuard {
  private final Map<Long, Segment> segments;

  // The end of the log at the previous check, and the bytes before it. If these bytes change,
  // another program, such as `cp`, has overwritten the file in place with an older copy.
  private TailMark.Point sampledAt = new TailMark.Point(0, 0);
  private ByteBuffer sample = ByteBuffer.allocate(0);

  LogGuard(Map<Long, Segment> segments) {
    this.segments = segments;
  }

  void check(TailMark.Point durableEnd) {
    segments.values().forEach(Segment::checkInPlace);
    Segment sampled = segments.get(sampledAt.segment());
    if (sampled != null && !readBefore(sampledAt).equals(sample)) {
      throw FileGuard.changed(sampled.path(), "overwritten");
    }
    if (!durableEnd.equals(sampledAt)) {
      sample = readBefore(durableEnd);
      sampledAt = durableEnd;
    }
  }

  private ByteBuffer readBefore(TailMark.Point end) {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(Segment.PAGE_BYTES, end.offset()));
    Objects.requireNonNull(segments.get(end.segment()))
        .read(bytes, end.offset() - bytes.capacity());
    return bytes.flip();
  }
}
