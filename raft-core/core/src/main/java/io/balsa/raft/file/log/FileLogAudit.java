package io.balsa.raft.file.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.invariant.InvariantViolation;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.function.Consumer;

/**
 * A read-only view of the {@link SegmentedLog} of a stopped node, for diagnostic tools. Verifies every record like
 * {@link LogRecovery}, but repairs nothing, and reports corruption in {@link #findings} where possible. The log stays
 * locked until the view is closed. Not thread-safe.
 */
public final class FileLogAudit implements AutoCloseable {
  /**
   * A problem in the log.
   *
   * @param isCorruption true for corrupt durable data; false for the remains of a crash, which the next start repairs
   * @param description a text with the file and offset, or the group and index
   */
  public record Finding(boolean isCorruption, String description) {}

  private static final long CHUNK_BYTES = 1 << 20;

  private final LogDirectory directory;
  private final ConcurrentNavigableMap<Long, Segment> segments;
  private final List<Finding> findings = new ArrayList<>();

  /** The groups whose entries were all found. Other groups are omitted, because some of their terms are unknown. */
  private final SortedMap<GroupId, GroupIndex> readable = new TreeMap<>();

  private FileLogAudit(LogDirectory directory, ConcurrentNavigableMap<Long, Segment> segments) {
    this.directory = directory;
    this.segments = segments;
    Disk disk = directory.disk();
    TailMark.Point durable = TailMark.readIn(disk, directory.path(), directory.storeId());
    recover(LogRecovery.readOnly(disk, segments, durable));
  }

  /** Returns whether the directory contains a segmented log, or the remains of one. */
  public static boolean isLog(Path directory) {
    return isLog(Disk.ofSystem(), directory);
  }

  private static boolean isLog(Disk disk, Path directory) {
    try {
      return disk.exists(directory.resolve("store")) || LogDirectory.hasSegments(disk, directory);
    } catch (IOException e) {
      throw new StorageException("can't read " + directory + ": " + e, e);
    }
  }

  /** Throws {@link StorageException} if the directory isn't a log, has another format, or is in use. */
  public static FileLogAudit open(Path directory) {
    return open(Disk.ofSystem(), directory);
  }

  static FileLogAudit open(Disk disk, Path directory) {
    if (!isLog(disk, directory)) {
      throw new StorageException(directory + " isn't the directory of a file log");
    }
    LogDirectory opened = LogDirectory.openExisting(disk, directory);
    try {
      ConcurrentNavigableMap<Long, Segment> segments = opened.openSegments();
      try {
        return new FileLogAudit(opened, segments);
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
    } catch (StorageException | InvariantViolation e) {
      findings.add(new Finding(true, String.valueOf(e.getMessage())));
    }
    recovery.notes().forEach(note -> findings.add(new Finding(false, note)));
    recovery
        .groups()
        .forEach(
            (group, index) -> {
              if (index.firstMissing() == 0) {
                readable.put(group, index);
              }
            });
  }

  public boolean isDamaged() {
    return findings.stream().anyMatch(Finding::isCorruption);
  }

  public List<Finding> findings() {
    return findings;
  }

  /**
   * Returns the recoverable state of each group, with the incarnation of its last start. If the log is corrupt, the
   * state includes only the records before the corruption. Groups whose state can't be determined are omitted.
   */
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

  /** Reads the readable entries from {@code fromIndex} to {@code toIndex} (exclusive), about a MiB at a time. */
  public void readChunks(
      GroupId group, long fromIndex, long toIndex, Consumer<List<Entry>> action) {
    List<Entry> chunk;
    for (long next = fromIndex; next < toIndex; next += chunk.size()) {
      chunk = read(group, next, toIndex, CHUNK_BYTES);
      if (chunk.isEmpty()) {
        return;
      }
      action.accept(chunk);
    }
  }

  @Override
  public void close() {
    segments.values().forEach(Segment::release);
    directory.close();
  }
}
