package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of a segment without the payloads of commands, so that a start needn't read the segment (decision 93). The file
 * is only a cache: it isn't flushed, and recovery reads the segment if its summary is missing or invalid. Not thread-safe.
 *
 * <pre>
 *   for each record:  offset of the body (8) | size (4) | body, with payloads only in membership entries
 *   at the end:       offset of the SEALED frame (8) | checksum of that frame (4) | CRC-32C of this file (4)
 * </pre>
 *
 * <p>The checksum of the SEALED frame depends on the log's id, the segment's number and all earlier frames. A summary therefore
 * matches only the segment for which it was written.
 */
final class SegmentSummary {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentSummary.class);
  private static final String SUFFIX = ".summary";
  private static final int RECORD_HEAD_BYTES = Long.BYTES + Integer.BYTES;
  private static final int TRAILER_BYTES = Long.BYTES + 2 * Integer.BYTES;

  /**
   * A summary may take at most its segment's size divided by this number. A segment of small entries therefore gets no summary,
   * which would save little reading at a start.
   */
  private static final int SIZE_DIVISOR = 16;

  private static final int BYTES_MAX = 4 << 20;

  /** The size up to which a summary is never abandoned early, because large records may still follow a run of small ones. */
  private static final int TRIAL_BYTES = 64 << 10;

  private final Segment segment;
  private final int bytesMax;
  private ByteBuffer out = ByteBuffer.allocate(0);
  private boolean isTooLarge;

  SegmentSummary(Segment segment) {
    this.segment = segment;
    this.bytesMax = bytesMax(segment);
  }

  private static int bytesMax(Segment segment) {
    return (int) Math.min(BYTES_MAX, segment.size() / SIZE_DIVISOR);
  }

  /** Adds the segment's next record, which must be valid. */
  void add(SegmentScan.Body body) {
    // Abandons the summary as soon as it grows too fast, as it does for small entries, instead of
    // first filling the heap up to its size limit.
    if (out.position() > TRIAL_BYTES + 2 * body.offset() / SIZE_DIVISOR) {
      isTooLarge = true;
      out = ByteBuffer.allocate(0);
    }
    if (isTooLarge) {
      return;
    }
    ByteBuffer in = body.bytes().rewind();
    int entries = RecordBody.skipToEntries(in);
    int at = in.position();
    if (!makeRoom(RECORD_HEAD_BYTES + at)) {
      return;
    }
    int start = out.putLong(body.offset()).putInt(0).position();
    out.put(in.slice(0, at));
    for (int i = 0; i < entries; i++) {
      int kept = EntryLayout.summaryBytes(in, at);
      if (!makeRoom(kept)) {
        return;
      }
      out.put(in.slice(at, kept));
      at += body.isSummary() ? kept : EntryLayout.HEADER_BYTES + EntryLayout.payloadBytes(in, at);
    }
    out.putInt(start - Integer.BYTES, out.position() - start);
  }

  private boolean makeRoom(int bytes) {
    long needed = (long) out.position() + bytes;
    isTooLarge |= needed > bytesMax;
    if (isTooLarge) {
      out = ByteBuffer.allocate(0);
    } else if (needed > out.capacity()) {
      out = ByteBuffer.allocate((int) Math.min(2 * needed, bytesMax)).put(out.flip());
    }
    return !isTooLarge;
  }

  /** Writes the summary's file. The SEALED frame, which ends the summarized segment, must already be durable. */
  void write(Disk disk, long sealAt, int sealChecksum) {
    if (!makeRoom(TRAILER_BYTES)) {
      return;
    }
    out.putLong(sealAt).putInt(sealChecksum).putInt(checksum(out, out.position()));
    try (Disk.File file = disk.open(pathOf(segment), Disk.Access.TRUNCATE)) {
      file.writeFully(out.flip(), 0);
    } catch (IOException e) {
      LOG.debug("can't write {}; a start reads the segment instead", pathOf(segment), e);
    }
  }

  /** Passes the records before the SEALED one to an action. Returns false, and passes none, if there is no valid summary. */
  static boolean replay(Disk disk, Segment segment, Consumer<SegmentScan.Body> action) {
    ByteBuffer in = read(disk, segment);
    int end = in.limit() - TRAILER_BYTES;
    int checksumAt = in.limit() - Integer.BYTES;
    if (end < 0
        || in.getInt(checksumAt) != checksum(in, checksumAt)
        || !hasSeal(segment, in.getLong(end), in.getInt(end + Long.BYTES))) {
      return false;
    }
    while (in.position() < end) {
      long offset = in.getLong();
      int bytes = in.getInt();
      action.accept(new SegmentScan.Body(in.slice(in.position(), bytes), offset, true));
      in.position(in.position() + bytes);
    }
    return true;
  }

  private static ByteBuffer read(Disk disk, Segment segment) {
    Path path = pathOf(segment);
    try {
      if (disk.stat(path).filter(file -> file.sizeBytes() <= bytesMax(segment)).isPresent()) {
        return ByteBuffer.wrap(disk.read(path));
      }
    } catch (IOException e) {
      LOG.debug("can't read {}; reading the segment instead", path, e);
    }
    return ByteBuffer.allocate(0);
  }

  private static boolean hasSeal(Segment segment, long sealAt, int checksum) {
    ByteBuffer frame = ByteBuffer.allocate((int) RecordFrame.sizeOf(RecordBody.GROUP_BYTES));
    segment.read(frame, sealAt);
    return !frame.hasRemaining()
        && RecordFrame.bodyBytes(frame, 0) == RecordBody.GROUP_BYTES
        && RecordFrame.checksumAt(frame, 0) == checksum
        && RecordFrame.isIntact(frame, 0, segment.positionOf(sealAt));
  }

  /** Deletes the summaries of all segments but these. The caller makes the deletion durable. */
  static void retainOnly(LogDirectory directory, Collection<Segment> segments) {
    Set<Path> kept = segments.stream().map(SegmentSummary::pathOf).collect(Collectors.toSet());
    try {
      for (String name : directory.disk().list(directory.path())) {
        Path path = directory.path().resolve(name);
        if (name.endsWith(SUFFIX) && !kept.contains(path)) {
          directory.disk().delete(path);
        }
      }
    } catch (IOException e) {
      LOG.warn("can't delete obsolete summaries in {}: {}", directory.path(), e.toString());
    }
  }

  private static Path pathOf(Segment segment) {
    return segment.path().resolveSibling(String.format("%016x", segment.number()) + SUFFIX);
  }

  private static int checksum(ByteBuffer bytes, int count) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.array(), 0, count);
    return (int) crc.getValue();
  }
}
