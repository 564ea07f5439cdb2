package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.StoreFormatFile;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the segments when the log is opened. For each irregularity, decides whether it results from a crash or from
 * corruption.
 *
 * <pre>
 *      state                                                      cause                      action
 *   A  valid frames up to a SEALED one, and a next segment        complete segment           read it
 *   B  last segment: valid frames, then zeros or the remains of   normal end of the log      read it, continue there
 *      a recycled segment
 *   C  last segment: other data after the valid frames, and no    torn write, which was      overwrite the data with
 *      evidence that it was durable                               never acknowledged         zeros, flush
 *   D  like B or C, but a later frame, the tail mark or the       corruption of              refuse
 *      header proves that more of the log was durable             acknowledged data
 *   E  not sealed; the next segment is the last, contains no      crash before the new       delete the next segment,
 *      batch, and the tail mark isn't in it                       segment was used           continue in this one
 *   F  not sealed, and any other next segment                     corruption                 refuse
 *   G  sealed without a next segment, or no segment at all        missing file               refuse
 *   H  a gap in the segment numbers                               missing file               refuse
 *   I  a header that is blank, corrupt, or of another store,      corruption, or a file      refuse
 *      position or version; it was durable before the rename      that was moved here
 *   J  entries of a group that are in no segment                  missing file               refuse
 *   Q  no valid tail mark of this store                           lost, torn or foreign      rely on the frames alone
 *   R  spare.tmp, *.used                                          unused files               recreate or delete them
 *   S  valid frames after the part that is known to be durable    possibly only in the page  write them again, flush
 *                                                                 cache
 *   T  a valid summary of a segment that isn't the last           complete segment           read the summary
 * </pre>
 *
 * <p>Rows K to P are in {@link StoreFormatFile}. docs/internals/recovery.md explains each row and names its test.
 */
final class LogRecovery {
  private static final int BLOCK_BYTES = 1 << 20;
  private static final String ADVICE =
      ". Nothing was written. Restore the file, or let the other members refill this one. The store and RaftServer do so by themselves;"
          + " start a plain RaftNode with an empty directory and refillEmptyDirectory";

  private final Disk disk;
  private final ConcurrentNavigableMap<Long, Segment> segments;
  private final TailMark.Point durable;
  private final TreeMap<GroupId, GroupIndex> groups = new TreeMap<>();

  /** Whether the current segment contains any record besides the group states in its head. */
  private boolean hasNewRecords;

  private boolean sealed;

  /** Whether a torn write follows the end of the log (row C of the table above). */
  private boolean torn;

  /** The last two scanned segments. After a crash, only these two can contain data that wasn't flushed. */
  private final Deque<SegmentScan> scans = new ArrayDeque<>();

  /** A description of the last valid record, for error messages. */
  private String lastRead = "the start of the log";

  /**
   * Whether recovery may repair the remains of a crash (rows C, E and S of the table above). Otherwise, it only describes the
   * repairs in {@link #notes}.
   */
  private final boolean mayRepair;

  private final List<String> notes = new ArrayList<>();
  private final List<Segment> unverified = new ArrayList<>();

  LogRecovery(Disk disk, ConcurrentNavigableMap<Long, Segment> segments, TailMark.Point durable) {
    this(disk, segments, durable, true);
  }

  private LogRecovery(
      Disk disk,
      ConcurrentNavigableMap<Long, Segment> segments,
      TailMark.Point durable,
      boolean mayRepair) {
    this.disk = disk;
    this.segments = segments;
    this.durable = durable;
    this.mayRepair = mayRepair;
  }

  /** Creates a recovery that changes no file, and uses no summary. It also keeps a last segment that was never used (row E above). */
  static LogRecovery readOnly(
      Disk disk, ConcurrentNavigableMap<Long, Segment> segments, TailMark.Point durable) {
    return new LogRecovery(disk, segments, durable, false);
  }

  /** Returns a description of each repair that the next start will make. */
  List<String> notes() {
    return notes;
  }

  /** Returns the segments of which recovery has read only the summary (row T of the table above), oldest first. */
  List<Segment> unverified() {
    return unverified;
  }

  /** The position at which new records must be appended, the checksum of the last record, and the last segment's summary so far. */
  record End(long offset, int chain, SegmentSummary summary) {}

  Map<GroupId, GroupIndex> groups() {
    return groups;
  }

  /** Recovers the log. Throws a {@link StorageException} with the file and offset if acknowledged data may be lost. */
  End recover() {
    checkNumbers();
    End end = null;
    Segment emptySegment = null;
    for (Segment segment : List.copyOf(segments.values())) {
      if (end != null && !sealed) {
        checkEmpty(segment); // row E or F
        emptySegment = segment;
        break;
      }
      checkHeader(segment);
      if (!replaySummary(segment)) {
        end = scan(segment);
      }
    }
    if (end == null || sealed) {
      throw new DataCorruptionException( // row G
          "the segment after " + lastPath() + " is missing" + ADVICE);
    }
    checkComplete();
    // All checks have passed. Nothing was written before this point.
    if (mayRepair) {
      repair(emptySegment);
    } else {
      addNotes(emptySegment);
    }
    return end;
  }

  private void repair(@Nullable Segment emptySegment) {
    if (emptySegment != null) {
      segments.remove(emptySegment.number());
      emptySegment.delete(disk);
    }
    if (torn) {
      overwriteWithZeros(scans.getLast().segment(), scans.getLast().offset());
    }
    scans.forEach(LogRecovery::rewrite);
  }

  private void addNotes(@Nullable Segment emptySegment) {
    if (emptySegment != null) {
      segments.remove(emptySegment.number());
      emptySegment.release();
      notes.add(
          emptySegment.path() + " is a new segment without entries: the next start deletes it");
    }
    if (torn) {
      SegmentScan last = scans.getLast();
      notes.add(
          last.segment().path()
              + " ends at offset "
              + last.offset()
              + " with a torn write, which was never acknowledged: the next start removes it");
    }
  }

  private String lastPath() {
    return segments.isEmpty()
        ? "the start of the log"
        : segments.lastEntry().getValue().path().toString();
  }

  private void checkNumbers() {
    long expected = segments.isEmpty() ? 0 : segments.firstKey();
    for (Segment segment : segments.values()) {
      if (segment.number() != expected) {
        throw new DataCorruptionException(
            "the segment before "
                + segment.path()
                + " is missing: expected number "
                + expected
                + ADVICE);
      }
      expected++;
    }
  }

  private static void checkHeader(Segment segment) {
    Segment.HeaderVerdict verdict = segment.header();
    String problem =
        switch (verdict) {
          case OURS -> "";
          case BLANK -> "has no header";
          case DAMAGED -> "has a damaged header";
          case MISPLACED -> "belongs to another log, or to a different position in this log";
        };
    if (!problem.isEmpty()) {
      throw new DataCorruptionException(segment.path() + " " + problem + ADVICE);
    }
  }

  private boolean replaySummary(Segment segment) {
    boolean isReplayed =
        mayRepair
            && segment.number() < segments.lastKey()
            && SegmentSummary.replay(
                disk,
                segment,
                body -> {
                  sealed = false;
                  apply(segment, body);
                });
    if (isReplayed) {
      sealed = true;
      unverified.add(segment);
    }
    return isReplayed;
  }

  private End scan(Segment segment) {
    SegmentSummary summary = new SegmentSummary(segment);
    SegmentScan scan = new SegmentScan(segment);
    scans.add(scan);
    if (scans.size() > 2) {
      scans.remove();
    }
    hasNewRecords = false;
    sealed = false;
    for (SegmentScan.Body body = scan.next(); body != null && !sealed; ) {
      apply(segment, body);
      summary.add(body);
      body = sealed ? null : scan.next();
    }
    boolean isLast = segment.number() == segments.lastKey();
    if (!sealed && isLast) {
      checkTail(scan);
    }
    return new End(scan.offset(), scan.chain(), summary);
  }

  private void checkTail(SegmentScan scan) {
    Segment segment = scan.segment();
    if (durable.segment() > segment.number()) {
      throw new DataCorruptionException(
          "the segment after " + segment.path() + " is missing" + ADVICE);
    }
    SegmentScan.Tail tail = scan.scanTail();
    torn = tail.hasData();
    long evidence = Math.max(tail.durableThrough(), segment.headEnd());
    if (durable.segment() == segment.number()) {
      evidence = Math.max(evidence, durable.offset());
    }
    if (evidence > scan.offset()) {
      throw new DataCorruptionException(
          damaged(scan) + ": the log was durable through offset " + evidence + ADVICE); // row D
    }
  }

  private String damaged(SegmentScan scan) {
    return scan.segment().path() + " is damaged at offset " + scan.offset() + ", after " + lastRead;
  }

  /** Overwrites a torn write with zeros (row C of the table above). A later recovery could otherwise mistake it for durable data. */
  private static void overwriteWithZeros(Segment segment, long fromOffset) {
    long end = segment.size();
    ByteBuffer zeros = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, end - fromOffset));
    for (long at = fromOffset; at < end; at += zeros.limit()) {
      zeros.clear().limit((int) Math.min(zeros.capacity(), end - at));
      segment.write(zeros, at);
    }
    segment.force();
  }

  /**
   * Rewrites frames that may exist only in the page cache (row S of the table above), because the previous process crashed before
   * its flush or the flush failed. A new flush alone isn't enough: after a failed flush, the next one can succeed without writing
   * the data (trap D4). The frames must be durable, because later records depend on them.
   */
  private static void rewrite(SegmentScan scan) {
    Segment segment = scan.segment();
    for (long at = Math.max(scan.durableBefore(), segment.headEnd()); at < scan.offset(); ) {
      ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, scan.offset() - at));
      segment.read(bytes, at);
      at += bytes.position();
      segment.write(bytes.flip(), at - bytes.limit());
    }
    segment.force();
  }

  private void checkEmpty(Segment next) {
    SegmentScan unsealed = scans.getLast();
    boolean isLast = next.number() == segments.lastKey();
    boolean used = !isLast || durable.segment() >= next.number();
    String damaged = damaged(unsealed);
    if (!used) {
      checkHeader(next);
      scan(next);
      scans.removeLast();
      used = hasNewRecords;
    }
    // The segment is corrupt if it lacks its closing SEALED record although the log has continued
    // in the next segment (row F of the table above).
    if (used) {
      throw new DataCorruptionException(
          damaged + ": the segment isn't sealed, although " + next.path() + " follows it" + ADVICE);
    }
    checkTail(unsealed);
    sealed = false;
  }

  private void checkComplete() {
    for (GroupIndex group : groups.values()) {
      long missing = group.firstMissing();
      if (missing > 0) {
        throw new DataCorruptionException(
            group.group()
                + ": entry "
                + missing
                + " isn't in any segment: a file before "
                + segments.firstEntry().getValue().path()
                + " is missing"
                + ADVICE);
      }
    }
  }

  // ---- Records

  private void apply(Segment segment, SegmentScan.Body body) {
    try {
      applyTo(segment, body);
    } catch (IllegalArgumentException | BufferUnderflowException | Invariant.Violation e) {
      throw new DataCorruptionException(
          segment.path() + " contains an invalid record at offset " + body.offset() + ": " + e, e);
    }
  }

  private void applyTo(Segment segment, SegmentScan.Body body) {
    ByteBuffer in = body.bytes();
    Optional<RecordBody.Type> type = RecordBody.Type.of(in.get());
    if (type.isEmpty()) {
      throw new DataCorruptionException(
          segment.path()
              + " contains a record of an unknown type at offset "
              + body.offset()
              + ": it was written by a newer version");
    }
    GroupId group = GroupId.of(in.getLong());
    hasNewRecords |= type.get() != RecordBody.Type.GROUP_STATE;
    switch (type.get()) {
      case OPENED -> index(group).open(in.getLong());
      case BATCH -> applyBatch(segment, body, index(group));
      case RELOCATED -> readEntries(segment, body, group, index(group)::relocate);
      case COMPACTED -> index(group).compact(RecordBody.readMeta(in));
      case GROUP_STATE -> applyGroupState(segment, group, in);
      case SEALED -> sealed = true;
    }
    if (!sealed) {
      lastRead = "entry " + index(group).lastIndex() + " of " + group;
    }
  }

  private GroupIndex index(GroupId group) {
    return groups.computeIfAbsent(group, GroupIndex::new);
  }

  private void applyGroupState(Segment segment, GroupId group, ByteBuffer in) {
    long incarnation = in.getLong();
    HardState hardState = RecordBody.readHardState(in);
    SnapshotMeta base = RecordBody.readMeta(in);
    long lastIndex = in.getLong();
    GroupIndex recovered = groups.get(group);
    if (recovered == null) {
      index(group).restore(incarnation, hardState, base, lastIndex);
    } else if (!recovered.matches(incarnation, hardState, base, lastIndex)) {
      throw new DataCorruptionException(
          segment.path() + " has a state of " + group + " that contradicts the previous segments");
    }
  }

  private void applyBatch(Segment segment, SegmentScan.Body body, GroupIndex index) {
    RecordBody.readBatchHead(body.bytes(), index::setHardState, index::reset);
    readEntries(segment, body, index.group(), index::append);
  }

  private interface EntrySink {
    void accept(Entry entry, long location, long bytes);
  }

  private static void readEntries(
      Segment segment, SegmentScan.Body body, GroupId group, EntrySink sink) {
    ByteBuffer in = body.bytes();
    int count = in.getInt();
    long firstIndex = in.getLong();
    long offset = body.offset() + in.position();
    for (int i = 0; i < count; i++) {
      int start = in.position();
      Entry entry =
          body.isSummary()
              ? EntryLayout.readSummary(in, group, firstIndex + i)
              : EntryLayout.readHead(in, group, firstIndex + i);
      long bytes = EntryLayout.HEADER_BYTES + (long) EntryLayout.payloadBytes(in, start);
      sink.accept(entry, EntryLocation.of(segment.number(), offset), bytes);
      offset += bytes;
    }
  }
}
