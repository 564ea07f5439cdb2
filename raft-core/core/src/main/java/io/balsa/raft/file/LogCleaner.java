package io.balsa.raft.file;

import io.balsa.raft.model.Entry;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.locks.Lock;

/**
 * Deletes segments, oldest first, so that a crash leaves no gap in the sequence (trap D5). Not thread-safe.
 *
 * <p>A few entries of an idle group would keep all later segments. If the log exceeds twice its live entries plus two
 * segments, the cleaner therefore copies the live entries of the oldest segment to the end (log cleaning, thesis §5.3).
 * It copies in small steps, because all groups wait for it.
 */
final class LogCleaner {
  private static final long STEP_BYTES = 1 << 20;

  private final LogDirectory directory;
  private final NavigableMap<Long, Segment> segments;
  private final Collection<GroupIndex> groups;
  private final LogAppender appender;
  private final SegmentPreallocator spare;
  private final Lock indexLock;

  /** The number of the segment that was being written when the cleaner last finished all its work; 0 while work remains. */
  private long cleanAt;

  LogCleaner(
      LogDirectory directory,
      NavigableMap<Long, Segment> segments,
      Collection<GroupIndex> groups,
      LogAppender appender,
      SegmentPreallocator spare,
      Lock indexLock) {
    this.directory = directory;
    this.segments = segments;
    this.groups = groups;
    this.appender = appender;
    this.spare = spare;
    this.indexLock = indexLock;
  }

  /** Returns whether the cleaner should run: its last step left work, or the log has grown by a segment since. */
  boolean isDue() {
    return cleanAt != appender.currentSegment();
  }

  /**
   * Cleans a part of the log. The amount that it may copy grows with twice the size of the next write, so that cleaning keeps up
   * with writing.
   */
  void step(long nextWriteBytes) {
    cleanAt = 0;
    long budget = STEP_BYTES + 2 * nextWriteBytes;
    long end = appender.currentSegment();
    deleteUnused();
    while (isTooLarge() && segments.firstKey() < end) {
      if (budget <= 0) {
        return;
      }
      appender.flushIfPending(); // A pending batch may replace entries that the index still has.
      for (GroupIndex group : groups) {
        budget -= relocate(group, segments.firstKey(), budget);
      }
      appender.flushIfPending();
      deleteUnused();
    }
    cleanAt = appender.currentSegment();
  }

  /**
   * Deletes the segments that the reset of a group's log has freed. Needs no disk space, because it leaves the copying of live
   * entries to the next write.
   */
  void onReset() {
    cleanAt = 0;
    deleteUnused();
  }

  /**
   * Returns whether the log needs cleaning: apart from two segments, it exceeds twice its live entries. At least a third of the
   * space after the segment heads must also be unused, because copying can't free the heads. Otherwise, each new segment could
   * cause a copy of the whole log.
   */
  private boolean isTooLarge() {
    if (segments.size() <= 2) {
      return false; // The sums visit each group.
    }
    long liveBytes = groups.stream().mapToLong(GroupIndex::liveBytes).sum();
    long room = Math.max(spare.segmentBytes() - appender.overheadBytes(), spare.segmentBytes() / 8);
    long full = segments.size() - 2L;
    boolean exceedsTwiceTheLiveBytes = full * spare.segmentBytes() > 2 * liveBytes;
    boolean isOneThirdUnused = full * room > liveBytes * 3 / 2;
    return exceedsTwiceTheLiveBytes && isOneThirdUnused;
  }

  /** Copies the group's entries from the segment until the budget is spent, and returns their size. */
  private long relocate(GroupIndex group, long segment, long budget) {
    if (group.oldestSegment() != segment) {
      return 0;
    }
    long copied = 0;
    long from = group.firstIndex();
    while (from <= group.lastIndex() && copied < budget) {
      long to = group.endOfRun(from);
      if (EntryLocation.segment(group.locationOf(from)) == segment) {
        List<Entry> entries = read(group, from, to);
        copied += append(group, entries);
        to = from + entries.size();
      }
      from = to;
    }
    return copied;
  }

  private List<Entry> read(GroupIndex group, long from, long to) {
    EntryReader reader = new EntryReader(group.group(), from);
    reader.locate(group, to, segments);
    try {
      // Copies at most an eighth of a segment per record. Larger records would leave the ends of
      // segments unused.
      return reader.read(Math.min(STEP_BYTES, spare.segmentBytes() / 8));
    } finally {
      reader.releaseSegments();
    }
  }

  private long append(GroupIndex group, List<Entry> entries) {
    long bytes = RecordBody.sizeOf(entries);
    long[] locations =
        appender.append(
            bytes,
            out -> RecordBody.begin(out, RecordBody.Type.RELOCATED, group.group()),
            group.group(),
            entries);
    appender.whenDurable(() ->
        changeIndex(() -> {
          for (int i = 0; i < locations.length; i++) {
            group.relocate(entries.get(i), locations[i], EntryLayout.sizeOf(entries.get(i)));
          }
        }));
    return bytes;
  }

  private void deleteUnused() {
    long oldestUsed = appender.currentSegment();
    for (GroupIndex group : groups) {
      oldestUsed = Math.min(oldestUsed, group.oldestSegment());
    }
    List<Segment> unused = List.copyOf(segments.headMap(oldestUsed, false).values());
    for (Segment segment : unused) {
      appender.flushIfPending();
      changeIndex(() -> segments.remove(segment.number()));
      if (!spare.recycle(segment)) {
        segment.delete(directory.disk());
      }
      directory.sync();
    }
    if (!unused.isEmpty()) {
      SegmentSummary.retainOnly(directory, segments.values());
    }
  }

  private void changeIndex(Runnable change) {
    indexLock.lock();
    try {
      change.run();
    } finally {
      indexLock.unlock();
    }
  }
}
