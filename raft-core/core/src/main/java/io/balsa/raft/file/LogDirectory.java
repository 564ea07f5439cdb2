package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.file.format.StoreFormatFile;
import io.balsa.raft.model.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The directory of a log: its lock, its format file and its segments. */
final class LogDirectory implements AutoCloseable {
  private static final Pattern SEGMENT_NAME = Pattern.compile("([0-9a-f]{16})\\.wal");

  private static final StoreFormatFile.Kind KIND = StoreFormatFile.Kind.FILE_LOG;

  private final Disk disk;
  private final Path path;
  private final Closeable lock;
  private final StoreFormatFile formatFile;

  private LogDirectory(Disk disk, Path path, Closeable lock, StoreFormatFile formatFile) {
    this.disk = disk;
    this.path = path;
    this.lock = lock;
    this.formatFile = formatFile;
  }

  /** Opens or creates the directory. Throws {@link StorageException} if it is in use or isn't a log of this format. */
  static LogDirectory open(Disk disk, Path path) {
    try {
      disk.createDirectories(path);
      Closeable lock =
          disk.lock(path.resolve("lock"))
              .orElseThrow(() -> new StorageException(path + " is in use by another store"));
      try {
        StoreFormatFile formatFile =
            StoreFormatFile.open(disk, path, KIND, !segmentNumbers(disk, path).isEmpty());
        return new LogDirectory(disk, path, lock, formatFile);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StorageException("can't use " + path + " for a log: " + e, e);
    }
  }

  /** Opens an existing log without writing. Throws {@link StorageException} if the log wasn't created completely. */
  static LogDirectory openExisting(Disk disk, Path path) {
    try {
      boolean isIncomplete =
          !disk.exists(path.resolve("store")) && disk.exists(path.resolve("store.new"));
      if (isIncomplete) {
        throw new StorageException(
            path
                + " contains a log whose creation was interrupted;"
                + " no entry was ever written to it");
      }
    } catch (IOException e) {
      throw new StorageException("can't read " + path + ": " + e, e);
    }
    return open(disk, path);
  }

  Disk disk() {
    return disk;
  }

  long storeId() {
    return formatFile.id();
  }

  /** Returns whether the log is still being created, so that its first segment may be missing. */
  boolean isNew() {
    return formatFile.isNew();
  }

  /** Marks the log as created. The first segment must be durable. */
  void markCreated() {
    FileCalls.run("finish creating the log in", path, formatFile::markCreated);
  }

  Path path() {
    return path;
  }

  /** Opens all segments, or none if the log must still be created (rows K and L of the table in {@link StoreFormatFile}). */
  ConcurrentNavigableMap<Long, Segment> openSegments() {
    ConcurrentNavigableMap<Long, Segment> segments = new ConcurrentSkipListMap<>();
    if (isNew()) {
      return segments;
    }
    try {
      for (long number : segmentNumbers(disk, path)) {
        segments.put(number, Segment.open(disk, Segment.pathOf(path, number), storeId(), number));
      }
      return segments;
    } catch (IOException e) {
      segments.values().forEach(Segment::release);
      throw new StorageException("can't read " + path + ": " + e, e);
    } catch (StorageException e) {
      segments.values().forEach(Segment::release);
      throw e;
    }
  }

  private static List<Long> segmentNumbers(Disk disk, Path path) throws IOException {
    return disk.list(path).stream()
        .map(SEGMENT_NAME::matcher)
        .filter(Matcher::matches)
        .map(name -> Long.parseUnsignedLong(name.group(1), 16))
        .sorted()
        .toList();
  }

  static boolean hasSegments(Disk disk, Path path) throws IOException {
    return disk.exists(path) && !segmentNumbers(disk, path).isEmpty();
  }

  /** Renames a file, and makes the new name durable. */
  void rename(Path from, Path to) {
    try {
      disk.rename(from, to);
      disk.force(path);
    } catch (IOException e) {
      throw new StorageException("can't rename " + from + " to " + to + ": " + e, e);
    }
  }

  /** Flushes the directory, which makes all previous creations, renames and deletions of files in it durable. */
  void sync() {
    FileCalls.run("flush", path, () -> disk.force(path));
  }

  @Override
  public void close() {
    FileCalls.run("unlock", path, lock::close);
  }
}
