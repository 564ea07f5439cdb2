package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.file.format.IdentityFile;
import io.balsa.raft.file.format.StoreFormatFile;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Internal;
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
import java.util.function.Consumer;

/**
 * A read-only view of the {@link FileLogStore} of a stopped node, for diagnostic tools. Verifies every record, and repairs
 * nothing. The log stays locked until the view is closed. Not thread-safe.
 */
@Internal
@SuppressWarnings("exports")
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
    LogRecovery recovery = LogRecovery.readOnly(disk, segments, durable);
    try {
      recovery.recover();
      var _ = new IdentityFile(disk, directory.path()).read();
    } catch (StorageException | Invariant.Violation e) {
      findings.add(new Finding(true, String.valueOf(e.getMessage())));
    }
    recovery.notes().forEach(note -> findings.add(new Finding(false, note)));
    readable.putAll(recovery.groups());
    readable.values().removeIf(index -> index.firstMissing() != 0);
  }

  /** Returns whether the directory contains a log, or the remains of one. */
  public static boolean isLog(Disk disk, Path directory) {
    return FileCalls.call(
        "read",
        directory,
        () -> disk.exists(directory.resolve("store")) || LogDirectory.hasSegments(disk, directory));
  }

  /**
   * Returns the id that a log got at its creation, as 16 hexadecimal digits. Empty if the directory contains no log, or if
   * the id is damaged. Takes no lock, and writes nothing.
   */
  public static Optional<String> findId(Disk disk, Path directory) throws IOException {
    return StoreFormatFile.findId(disk, directory);
  }

  /** Throws {@link StorageException} if the directory isn't a log, has another format, or is in use. */
  public static FileLogAudit open(Disk disk, Path directory) {
    if (!isLog(disk, directory)) {
      throw new StorageException(directory + " isn't the directory of a file log");
    }
    try (ResourceStack opening = new ResourceStack()) {
      LogDirectory opened = opening.with(LogDirectory.openExisting(disk, directory));
      ConcurrentNavigableMap<Long, Segment> segments = opened.openSegments();
      opening.with(() -> segments.values().forEach(Segment::release));
      FileLogAudit audit = new FileLogAudit(opened, segments);
      opening.detach();
      return audit;
    }
  }

  public boolean isDamaged() {
    return findings.stream().anyMatch(Finding::isCorruption);
  }

  public List<Finding> findings() {
    return List.copyOf(findings);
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

  /** Returns entries like {@link FileLogStore#read}. */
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
