package io.balsa.raft.testkit.disk;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.log.EntryLayout;
import io.balsa.raft.file.log.EntryLocation;
import io.balsa.raft.file.log.EntryReader;
import io.balsa.raft.file.log.GroupIndex;
import io.balsa.raft.file.log.LogRecovery;
import io.balsa.raft.file.log.RecordBody;
import io.balsa.raft.file.log.RecordFrame;
import io.balsa.raft.file.log.Segment;
import io.balsa.raft.file.log.TailMark;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;

/**
 * The log of one group, written to simulated disk sectors in the file store's format. It runs the file store's own code
 * for records, segments and recovery. Not thread-safe.
 */
public final class SimulatedLog {
  /*
   * These classes of the real store are used: RecordBody, EntryLayout, RecordFrame, Segment, SegmentScan, GroupIndex,
   * EntryReader and LogRecovery. This class replaces LogAppender, SegmentPreallocator and LogDirectory. The real store
   * starts a segment in several steps, but this class does it in a single step that no crash interrupts. The file
   * store's own tests cover crashes between the steps and between directory operations.
   *
   * <p>A position in the log combines a segment number and an offset, as in EntryLocation. Positions increase
   * monotonically.
   */
  private static final long STORE_ID = 0x5107AB1E;
  private static final GroupId GROUP = GroupId.DEFAULT;
  private static final int SEALED_BYTES = (int) RecordFrame.sizeOf(RecordBody.GROUP_BYTES);

  /**
   * The recovered state.
   *
   * @param through the position after the last intact record
   * @param torn whether data after that position had to be discarded
   */
  public record Recovered(
      long through, boolean torn, HardState hardState, SnapshotMeta base, List<Entry> entries) {}

  private final SplittableRandom random;
  private final int segmentBytes;
  private final TreeMap<Long, SectorFile> files = new TreeMap<>();
  private final ConcurrentSkipListMap<Long, Segment> segments = new ConcurrentSkipListMap<>();

  /** The index of the complete log, including entries that aren't durable yet. */
  private GroupIndex index = new GroupIndex(GROUP);

  // The state of the last segment.
  private long offset;
  private int chain;
  private long durableThrough;

  /** @param segmentBytes the size of a segment, which is exceeded only if a single record needs more space */
  public SimulatedLog(SplittableRandom random, int segmentBytes) {
    this.random = random;
    this.segmentBytes = segmentBytes;
    addSegment(0);
  }

  // ---- Writing

  /** Writes a batch to the cache and returns the position after its record. */
  public long append(PersistBatch batch) {
    appendFrame(
        RecordBody.sizeOf(batch),
        body -> {
          RecordBody.writeBatchHead(body, batch);
          batch.hardState().ifPresent(index::setHardState);
          batch.resetTo().ifPresent(index::reset);
          for (Entry entry : batch.entries()) {
            long at = EntryLocation.of(segments.lastKey(), offset + body.position());
            EntryLayout.write(body, GROUP, entry);
            index.append(entry, at);
          }
        });
    return end();
  }

  /** Writes a compaction to the cache and returns the position after its record. */
  public long compact(SnapshotMeta base) {
    appendFrame(
        RecordBody.GROUP_BYTES + RecordBody.sizeOf(base),
        body -> {
          RecordBody.begin(body, RecordBody.Type.COMPACTED, GROUP);
          RecordBody.write(body, base);
        });
    index.compact(base);
    return end();
  }

  private long end() {
    return EntryLocation.of(segments.lastKey(), offset);
  }

  /** Makes everything before the position durable. */
  public void force(long through) {
    // Earlier segments were flushed before the last one was started.
    if (EntryLocation.segment(through) == segments.lastKey()) {
      durableThrough = Math.max(durableThrough, EntryLocation.offset(through));
      files.lastEntry().getValue().forceThrough((int) durableThrough);
    }
    if (durableThrough == offset) {
      deleteUnused();
    }
  }

  private void deleteUnused() {
    long oldestUsed = Math.min(segments.lastKey(), index.oldestSegment());
    while (segments.firstKey() < oldestUsed) {
      files.remove(segments.firstKey());
      segments.pollFirstEntry();
    }
  }

  /** @param write writes the record's body to the frame's buffer, after the space for the header */
  private void appendFrame(long bodyBytesMax, Consumer<ByteBuffer> write) {
    if (offset + RecordFrame.sizeOf(bodyBytesMax) + SEALED_BYTES
        > segments.lastEntry().getValue().size()) {
      roll(bodyBytesMax);
    }
    ByteBuffer frame = ByteBuffer.allocate((int) RecordFrame.sizeOf(bodyBytesMax));
    frame.position(RecordFrame.HEADER_BYTES);
    write.accept(frame);
    Segment segment = segments.lastEntry().getValue();
    chain = RecordFrame.seal(frame, 0, segment.positionOf(offset), chain, durableThrough);
    int bytes = frame.position();
    segment.write(frame.flip(), offset);
    offset += bytes;
  }

  private void roll(long bodyBytesMax) {
    files.lastEntry().getValue().force();
    Segment sealed = segments.lastEntry().getValue();
    ByteBuffer seal = ByteBuffer.allocate(SEALED_BYTES);
    seal.position(RecordFrame.HEADER_BYTES);
    RecordBody.begin(seal, RecordBody.Type.SEALED, GROUP);
    RecordFrame.seal(seal, 0, sealed.positionOf(offset), chain, offset);
    sealed.write(seal.flip(), offset);
    sealed.force();
    addSegment(bodyBytesMax);
  }

  /** Starts a segment with a copy of the group's state. This copy is durable before any further records are added. */
  private void addSegment(long bodyBytesMax) {
    long number = segments.isEmpty() ? 1 : segments.lastKey() + 1;
    long carriedBytes = RecordBody.sizeOfGroupState(index);
    long bytes =
        Segment.HEADER_BYTES
            + RecordFrame.sizeOf(carriedBytes)
            + RecordFrame.sizeOf(bodyBytesMax)
            + SEALED_BYTES;
    SectorFile file = new SectorFile((int) Math.max(bytes, segmentBytes));
    files.put(number, file);
    segments.put(number, open(number, file));
    offset = Segment.HEADER_BYTES;
    chain = 0;
    durableThrough = 0;
    appendFrame(carriedBytes, body -> RecordBody.writeGroupState(body, index));
    segments.get(number).writeHeader(offset);
    file.force();
    durableThrough = offset;
  }

  private static Segment open(long number, SectorFile file) {
    return Segment.create(Path.of(number + ".log"), file, STORE_ID, number);
  }

  // ---- Crashing

  /**
   * Simulates a power failure and recovers the log. Sometimes the power fails again during the recovery. The second
   * recovery must then end at the same position as the first.
   *
   * @param keepsUnsynced whether data that wasn't flushed may survive
   */
  public Recovered crash(boolean keepsUnsynced) {
    SectorFile last = files.lastEntry().getValue();
    last.losePower(random, keepsUnsynced);
    SectorFile before = last.copy();
    Recovered recovered = recover();
    if (recovered.torn() && random.nextBoolean()) {
      interruptRecovery(before);
      Recovered again = recover();
      if (again.through() != recovered.through()) {
        throw new IllegalStateException(
            "the first recovery ended at "
                + recovered.through()
                + ", but the second one at "
                + again.through());
      }
    }
    return recovered;
  }

  /**
   * Simulates a power failure while the recovery overwrites torn data with zeros. Only some of the zeros become
   * durable.
   */
  private void interruptRecovery(SectorFile before) {
    long number = segments.lastKey();
    ByteBuffer blanked = ByteBuffer.allocate((int) before.size());
    segments.lastEntry().getValue().read(blanked, 0);
    before.write(blanked.flip(), 0);
    before.losePower(random, true);
    files.put(number, before);
    segments.put(number, open(number, before));
  }

  private Recovered recover() {
    Segment last = segments.lastEntry().getValue();
    // The tail mark isn't flushed while the store runs, so a crash may lose it.
    TailMark.Point mark =
        random.nextInt(4) == 0
            ? new TailMark.Point(0, 0)
            : new TailMark.Point(last.number(), durableThrough);
    ByteBuffer recovered = ByteBuffer.allocate((int) last.size());
    last.read(recovered, 0);
    LogRecovery recovery = new LogRecovery(Disk.ofSystem(), segments, mark);
    LogRecovery.End end = recovery.recover();
    boolean torn = false;
    for (int at = (int) end.offset(); at < recovered.position(); at++) {
      torn |= recovered.get(at) != 0;
    }
    index = Optional.ofNullable(recovery.groups().get(GROUP)).orElseThrow();
    offset = end.offset();
    chain = end.chain();
    durableThrough = offset;
    return new Recovered(end(), torn, index.hardState(), index.base(), entries());
  }

  private List<Entry> entries() {
    long toIndex = index.lastIndex() + 1;
    if (toIndex == index.firstIndex()) {
      return List.of();
    }
    EntryReader reader = new EntryReader(GROUP, index.firstIndex());
    reader.locate(index, toIndex, segments);
    List<Entry> entries = reader.read(Long.MAX_VALUE);
    reader.releaseSegments();
    return entries;
  }
}
