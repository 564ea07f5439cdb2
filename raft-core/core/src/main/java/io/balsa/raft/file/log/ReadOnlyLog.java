package io.balsa.raft.file.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.IdentityFile;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;

/**
 * A read-only view of the {@link SegmentedLog} of a stopped node, for diagnostic tools. Verifies every record like
 * {@link LogRecovery}, but repairs nothing, and reports {@link #corruption} where possible. The log stays
 * locked until the view is closed. Not thread-safe.
 */
public final class ReadOnlyLog implements AutoCloseable {

  private final LogDirectory directory;
  private final ConcurrentNavigableMap<Long, Segment> segments;
  private final List<String> notes = new ArrayList<>();
  private Optional<String> corruption = Optional.empty();

  /** The groups whose entries were all found. Other groups are omitted, because some of their terms are unknown. */
  private final SortedMap<GroupId, GroupIndex> readable = new TreeMap<>();

  private ReadOnlyLog(LogDirectory directory, ConcurrentNavigableMap<Long, Segment> segments) {
    this.directory = directory;
    this.segments = segments;
    Disk disk = directory.disk();
    TailMark.Point durable = TailMark.readIn(disk, directory.path(), directory.storeId());
    recover(LogRecovery.readOnly(disk, segments, durable));
  }

  public static boolean isLog(Disk disk, Path directory) {
    try {
      return disk.exists(directory.resolve("store")) || LogDirectory.hasSegments(disk, directory);
    } catch (IOException e) {
      throw new StorageException("can't read " + directory + ": " + e, e);
    }
  }

  public static ReadOnlyLog open(Disk disk, Path directory) {
    if (!isLog(disk, directory)) {
      throw new StorageException(directory + " isn't the directory of a file log");
    }
    LogDirectory opened = LogDirectory.openExisting(disk, directory);
    try {
      ConcurrentNavigableMap<Long, Segment> segments = opened.openSegments();
      try {
        return new ReadOnlyLog(opened, segments);
      } catch (RuntimeException e) {
        segments.values().forEach(Segment::release);
        throw e;
      }
    } catch (RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private void recover(LogRecovery recovery) {
    try {
      recovery.recover();
      var unused = identity();
    } catch (StorageException | Invariant.Violation e) {
      corruption = Optional.of(String.valueOf(e.getMessage()));
    }
    notes.addAll(recovery.notes());
    recovery
        .groups()
        .forEach(
            (group, index) -> {
              if (index.firstMissing() == 0) {
                readable.put(group, index);
              }
            });
  }

  public Optional<Bytes> identity() {
    return IdentityFile.read(directory.disk(), directory.path());
  }

  public Optional<String> corruption() {
    return corruption;
  }

  /** Describes the remains of a crash. */
  public List<String> notes() {
    return notes;
  }

  public SortedMap<GroupId, RestoredState> groups() {
    SortedMap<GroupId, RestoredState> groups = new TreeMap<>();
    readable.forEach((group, index) -> groups.put(group, index.restored()));
    return groups;
  }

  /** Returns entries like {@link io.balsa.raft.spi.LogStore#read}. */
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    GroupIndex index = readable.get(group);
    if (index == null || fromIndex < index.firstIndex() || fromIndex > index.lastIndex()) {
      return List.of();
    }
    long countMax = Math.max(1, bytesMax / Entry.OVERHEAD_BYTES);
    long endIndex = Math.min(Math.min(toIndex, index.lastIndex() + 1), fromIndex + countMax);
    EntryReader reader = new EntryReader(group, fromIndex);
    reader.locate(index, endIndex, segments);
    try {
      return reader.read(bytesMax);
    } finally {
      reader.releaseSegments();
    }
  }

  @Override
  public void close() {
    segments.values().forEach(Segment::release);
    directory.close();
  }
}
