package io.balsa.raft.file;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Appends records to the last segment, and starts a new segment when the last one is full. Not thread-safe. */
final class LogAppender {
  private static final int BUFFER_BYTES_MIN = 64 << 10;
  private static final int BUFFER_BYTES_MAX = 512 << 10;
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

  /**
   * The first frames that aren't written to the file yet. They start at offset {@code bufferAt} of the segment. The buffer never grows,
   * because a JVM may have little direct memory. Its last page is for padding.
   */
  private final ByteBuffer buffer;

  private long bufferAt;

  /** What follows the buffer's content. It shares the payloads of commands with their entries. */
  private final Deque<Bytes> overflow = new ArrayDeque<>();

  private long overflowBytes;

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
    this.buffer =
        ByteBuffer.allocateDirect(
            Math.clamp(spare.segmentBytes() / 16, BUFFER_BYTES_MIN, BUFFER_BYTES_MAX)
                + Segment.PAGE_BYTES);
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

  /** Buffers a record without entries. {@code body} receives the buffer to write to. */
  void append(long bodyBytesMax, Consumer<ByteBuffer> body) {
    if (fitsBuffer(bodyBytesMax)) {
      int frameAt = beginFrame();
      body.accept(buffer);
      endFrame(frameAt);
    } else {
      overflow(bodyBytesMax, body, GroupId.DEFAULT, List.of(), new long[0]);
    }
  }

  /** Buffers a record that ends with consecutive entries, and returns their locations. */
  long[] append(long bodyBytesMax, Consumer<ByteBuffer> head, GroupId group, List<Entry> entries) {
    long[] locations = new long[entries.size()];
    if (fitsBuffer(bodyBytesMax)) {
      int frameAt = beginFrame();
      writeHead(buffer, head, entries);
      for (int i = 0; i < locations.length; i++) {
        locations[i] = EntryLocation.of(currentSegment(), bufferAt + buffer.position());
        EntryLayout.write(buffer, group, entries.get(i));
      }
      endFrame(frameAt);
    } else {
      overflow(bodyBytesMax, out -> writeHead(out, head, entries), group, entries, locations);
    }
    return locations;
  }

  private static void writeHead(ByteBuffer out, Consumer<ByteBuffer> head, List<Entry> entries) {
    head.accept(out);
    out.putInt(entries.size()).putLong(entries.isEmpty() ? 0 : entries.get(0).index());
  }

  /** Starts a new segment if the record needs one, and then returns whether the buffer can take it. */
  private boolean fitsBuffer(long bodyBytesMax) {
    long frameBytes = RecordFrame.sizeOf(bodyBytesMax);
    if (end() + frameBytes + SEALED_BYTES > segmentBytes) {
      roll(bodyBytesMax);
    }
    return overflow.isEmpty() && frameBytes <= room();
  }

  /** Returns the offset of the next frame. */
  private long end() {
    return bufferAt + buffer.position() + overflowBytes;
  }

  private int room() {
    return buffer.remaining() - Segment.PAGE_BYTES;
  }

  private int beginFrame() {
    int frameAt = buffer.position();
    buffer.position(frameAt + RecordFrame.HEADER_BYTES);
    return frameAt;
  }

  private void endFrame(int frameAt) {
    int bodyAt = frameAt + RecordFrame.HEADER_BYTES;
    summary.add(
        new SegmentScan.Body(
            buffer.slice(bodyAt, buffer.position() - bodyAt), bufferAt + bodyAt, false));
    chain =
        RecordFrame.seal(
            buffer, frameAt, segment.positionOf(bufferAt + frameAt), chain, durableThrough);
  }

  /** Adds a record to the overflow. Encodes only its outline, which lacks the payloads of commands, as a summary does. */
  private void overflow(
      long bodyBytesMax,
      Consumer<ByteBuffer> head,
      GroupId group,
      List<Entry> entries,
      long[] locations) {
    long bodyAt = end() + RecordFrame.HEADER_BYTES;
    long sharedBytes =
        entries.stream()
            .filter(LogAppender::isShared)
            .mapToLong(entry -> entry.payload().size())
            .sum();
    byte[] outline = new byte[Math.toIntExact(bodyBytesMax - sharedBytes)];
    ByteBuffer out = ByteBuffer.wrap(outline);
    head.accept(out);
    List<Bytes> body = new ArrayList<>();
    int pieceAt = 0;
    long omitted = 0;
    for (int i = 0; i < locations.length; i++) {
      Entry entry = entries.get(i);
      locations[i] = EntryLocation.of(currentSegment(), bodyAt + out.position() + omitted);
      if (isShared(entry)) {
        EntryLayout.writeHeader(out, group, entry);
        body.add(Bytes.wrap(outline, pieceAt, out.position() - pieceAt));
        body.add(entry.payload());
        pieceAt = out.position();
        omitted += entry.payload().size();
      } else {
        EntryLayout.write(out, group, entry);
      }
    }
    body.add(Bytes.wrap(outline, pieceAt, out.position() - pieceAt));
    summary.add(new SegmentScan.Body(out.flip(), bodyAt, true));

    byte[] header = new byte[RecordFrame.HEADER_BYTES];
    chain =
        RecordFrame.sealPieces(
            ByteBuffer.wrap(header), body, segment.positionOf(end()), chain, durableThrough);
    overflow.add(Bytes.wrap(header));
    overflow.addAll(body);
    overflowBytes += header.length + body.stream().mapToLong(Bytes::size).sum();
  }

  private static boolean isShared(Entry entry) {
    return entry.kind() != Entry.Kind.MEMBERSHIP;
  }

  void flushIfPending() {
    if (end() > bufferAt) {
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

  /** Writes all buffered frames. After a failure, another call continues. */
  private void writeOut() {
    while (!overflow.isEmpty()) {
      if (room() == 0) {
        writeBuffer();
      }
      Bytes piece = overflow.remove();
      int bytes = Math.min(piece.size(), room());
      piece.slice(0, bytes).writeTo(buffer);
      overflowBytes -= bytes;
      if (bytes < piece.size()) {
        overflow.addFirst(piece.slice(bytes));
      }
    }
    writeBuffer();
  }

  /** Writes the buffer, padded with zeros to the end of the page, so that the kernel never has to read that page. */
  private void writeBuffer() {
    int bytes = buffer.position();
    long pageEnd = Math.min(Segment.pageEnd(bufferAt + bytes), segmentBytes);
    int zeros = (int) (pageEnd - bufferAt - bytes);
    try {
      segment.write(buffer.put(ZEROS, 0, zeros).flip(), bufferAt);
    } catch (StorageException e) {
      buffer.clear().position(bytes); // keeps the frames for another attempt
      throw e;
    }
    bufferAt += bytes;
    buffer.clear();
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
      append(RecordBody.sizeOfGroupState(group), out -> RecordBody.writeGroupState(out, group));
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
