package io.balsa.raft.file;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** Appends records to the last segment, and starts a new segment when the last one is full. Not thread-safe. */
final class LogAppender {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int BUFFER_BYTES_KEPT = 8 << 20;
  private static final byte[] ZEROS = new byte[Segment.PAGE_BYTES];
  private static final long SEALED_BYTES = RecordFrame.sizeOf(RecordBody.GROUP_BYTES);

  private final LogDirectory directory;
  private final ConcurrentNavigableMap<Long, Segment> segments;
  private final Supplier<Collection<GroupIndex>> groups;
  private final TailMark tailMark;
  private final SegmentPreallocator spare;

  private Segment segment;
  private long segmentBytes;
  private SegmentSummary summary;

  /** The frames that aren't written to the file yet. They start at offset {@code bufferAt} of the segment. */
  private ByteBuffer buffer = ByteBuffer.allocate(0);

  private long bufferAt;

  /** The checksum of the last frame. */
  private int chain;

  /** The segment is durable up to this offset. */
  private long durableThrough;

  private final List<Runnable> whenDurable = new ArrayList<>();

  LogAppender(
      LogDirectory directory,
      ConcurrentNavigableMap<Long, Segment> segments,
      Supplier<Collection<GroupIndex>> groups,
      TailMark tailMark,
      SegmentPreallocator spare) {
    this.directory = directory;
    this.segments = segments;
    this.groups = groups;
    this.tailMark = tailMark;
    this.spare = spare;
    this.segment = directory.isNew() ? makeSegment(1, 0) : segments.lastEntry().getValue();
    this.summary = new SegmentSummary(segment);
  }

  /** Continues to write at the end of a recovered log. */
  void resume(LogRecovery.End end) {
    bufferAt = end.offset();
    chain = end.chain();
    summary = end.summary();
    durableThrough = end.offset();
    segmentBytes = segment.size();
  }

  TailMark.Point durableEnd() {
    return new TailMark.Point(segment.number(), durableThrough);
  }

  long currentSegment() {
    return segment.number();
  }

  /** Buffers a record. {@code body} receives the buffer to write to, and the file offset at which the buffer starts. */
  void append(long bodyBytesMax, ObjLongConsumer<ByteBuffer> body) {
    if (!fits(bodyBytesMax)) {
      roll(bodyBytesMax);
    }
    ensureBuffer(RecordFrame.sizeOf(bodyBytesMax));
    int frameAt = buffer.position();
    int bodyAt = frameAt + RecordFrame.HEADER_BYTES;
    buffer.position(bodyAt);
    body.accept(buffer, bufferAt);
    summary.add(
        new SegmentScan.Body(
            buffer.slice(bodyAt, buffer.position() - bodyAt), bufferAt + bodyAt, false));
    chain =
        RecordFrame.seal(
            buffer, frameAt, segment.positionOf(bufferAt + frameAt), chain, durableThrough);
  }

  /** Buffers a record that ends with consecutive entries, and returns their locations. */
  long[] append(long bodyBytesMax, Consumer<ByteBuffer> head, GroupId group, List<Entry> entries) {
    long[] locations = new long[entries.size()];
    append(
        bodyBytesMax,
        (out, shift) -> {
          head.accept(out);
          out.putInt(entries.size()).putLong(entries.isEmpty() ? 0 : entries.get(0).index());
          for (int i = 0; i < locations.length; i++) {
            locations[i] = EntryLocation.of(currentSegment(), shift + out.position());
            EntryLayout.write(out, group, entries.get(i));
          }
        });
    return locations;
  }

  void flushIfPending() {
    if (buffer.position() > 0) {
      flush();
    }
  }

  void whenDurable(Runnable action) {
    whenDurable.add(action);
  }

  /**
   * Makes all records durable.
   *
   * @throws StorageException.Retryable if the disk is full. This happens only on file systems that allocate new blocks
   *     when a file is overwritten. The call can be repeated, because no fsync has failed
   */
  void flush() {
    Failpoints.at(RaftFailpoint.FILE_LOG_BEFORE_FLUSH);
    try {
      writeOut();
    } catch (StorageException e) {
      if (StorageException.isShortage(e)) {
        throw new StorageException.Retryable(String.valueOf(e.getMessage()), e);
      }
      throw e;
    }
    Failpoints.at(RaftFailpoint.FILE_LOG_BEFORE_SYNC);
    segment.force();
    Failpoints.at(RaftFailpoint.FILE_LOG_AFTER_SYNC);
    segment.checkInPlace();
    durableThrough = bufferAt;
    tailMark.write(segment.number(), durableThrough);
    whenDurable.forEach(Runnable::run);
    whenDurable.clear();
  }

  /** Writes the buffer, padded with zeros to the end of the page, so that the kernel never has to read that page. */
  private void writeOut() {
    int bytes = buffer.position();
    long pageEnd = Math.min(Segment.pageEnd(bufferAt + bytes), segmentBytes);
    int zeros = (int) (pageEnd - bufferAt - bytes);
    ensureBuffer(zeros);
    try {
      segment.write(buffer.put(ZEROS, 0, zeros).flip(), bufferAt);
    } catch (StorageException e) {
      buffer.clear().position(bytes); // keeps the frames for another attempt
      throw e;
    }
    bufferAt += bytes;
    buffer.clear();
    if (buffer.capacity() > BUFFER_BYTES_KEPT) {
      buffer = ByteBuffer.allocate(0);
    }
  }

  private boolean fits(long bodyBytesMax) {
    long end = bufferAt + buffer.position() + RecordFrame.sizeOf(bodyBytesMax) + SEALED_BYTES;
    return end <= segmentBytes;
  }

  private void ensureBuffer(long moreBytes) {
    if (buffer.remaining() < moreBytes) {
      long needed = buffer.position() + moreBytes;
      int capacity =
          Math.toIntExact(Math.max(needed + needed / 4, Math.min(BUFFER_BYTES, segmentBytes)));
      buffer = ByteBuffer.allocateDirect(capacity).put(buffer.flip());
    }
  }

  /**
   * Starts a new segment: makes its head (the states of all groups) durable, ends the old segment with a SEALED record, and only
   * then accepts new batches.
   */
  private void roll(long bodyBytesMax) {
    flush();
    Segment sealed = segment;
    SegmentSummary summaryOfSealed = summary;
    int chainOfSealed = chain;
    long sealedAt = bufferAt;
    long durableOfSealed = durableThrough;
    segment = makeSegment(sealed.number() + 1, bodyBytesMax);
    Failpoints.at(RaftFailpoint.FILE_LOG_BEFORE_SEAL);

    ByteBuffer seal = ByteBuffer.allocate((int) SEALED_BYTES);
    seal.position(RecordFrame.HEADER_BYTES);
    RecordBody.begin(seal, RecordBody.Type.SEALED, GroupId.DEFAULT);
    int checksum =
        RecordFrame.seal(seal, 0, sealed.positionOf(sealedAt), chainOfSealed, durableOfSealed);
    sealed.write(seal.flip(), sealedAt);
    sealed.force();
    summaryOfSealed.write(directory.disk(), sealedAt, checksum);
  }

  /** Returns the space that a new segment needs for its head, with the states of all groups, and for its closing SEALED record. */
  long overheadBytes() {
    long bytes = Segment.HEADER_BYTES + SEALED_BYTES;
    for (GroupIndex group : groups.get()) {
      bytes += RecordFrame.sizeOf(RecordBody.sizeOfGroupState(group));
    }
    return bytes;
  }

  /** Creates a segment whose head contains the state of all groups, and renames the file once the head is durable. */
  private Segment makeSegment(long number, long bodyBytesMax) {
    // Reserves twice the size of the segment's head, which holds the states of all groups. On a
    // host with very many groups, the head could otherwise fill each segment.
    long bytesMin = 2 * overheadBytes() + RecordFrame.sizeOf(bodyBytesMax);
    SegmentPreallocator.PreparedFile ready = spare.take(bytesMin);
    Path path = Segment.pathOf(directory.path(), number);
    Segment created = Segment.create(path, ready.file(), directory.storeId(), number);
    segmentBytes = created.size();
    bufferAt = Segment.HEADER_BYTES;
    chain = 0;
    durableThrough = 0;
    segment = created;
    summary = new SegmentSummary(created);
    for (GroupIndex group : groups.get()) {
      append(
          RecordBody.sizeOfGroupState(group),
          (out, shift) -> RecordBody.writeGroupState(out, group));
    }
    writeOut();
    created.writeHeader(bufferAt);
    created.force();
    durableThrough = bufferAt;
    Failpoints.at(RaftFailpoint.FILE_LOG_BEFORE_RENAME);
    directory.rename(ready.path(), path);
    spare.prepareNext();
    segments.put(number, created);
    created.onRenamed(directory.disk());
    return created;
  }
}
