package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.file.format.FileGuard;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A segment file of the log.
 *
 * <pre>
 *   0              8           12         16                  24                  32                  40
 *   +--------------+-----------+----------+-------------------+-------------------+-------------------+
 *   | "BALSALOG"   | version   | checksum | store id          | segment number    | end of the head   |  frames …
 *   +--------------+-----------+----------+-------------------+-------------------+-------------------+
 * </pre>
 *
 * <p>The head of a segment is durable before the file receives its final name. An invalid head is therefore the result
 * of corruption, not of a torn write.
 *
 * <p>One thread writes, and any thread may read. A deleted segment stays open until its readers have finished.
 */
final class Segment {
  static final int HEADER_BYTES = 40;

  static final int VERSION = 4;

  /** The page size of the operating system. After a crash, any subset of the pages of a write may be on disk. */
  static final int PAGE_BYTES = 4 << 10;

  private static final long MAGIC = 0x42414c53414c4f47L; // "BALSALOG"

  private final Path path;
  private final Disk.File file;
  private final long storeId;
  private final long number;
  private long headEnd;

  /**
   * Detects that another program has deleted or replaced the file. Null until the file has its final name. Used only by the
   * thread that writes.
   */
  private @Nullable FileGuard guard;

  /** The reference count: one for the store, and one for each active reader. At 0, the file is closed. */
  private final AtomicInteger users = new AtomicInteger(1);

  private Segment(Path path, Disk.File file, long storeId, long number) {
    this.path = path;
    this.file = file;
    this.storeId = storeId;
    this.number = number;
  }

  static Path pathOf(Path directory, long number) {
    return directory.resolve(String.format("%016x.wal", number));
  }

  /** Creates a segment in a preallocated file, without writing to it. */
  static Segment create(Path path, Disk.File file, long storeId, long number) {
    return new Segment(path, file, storeId, number);
  }

  /** Writes the header. Called after the frames of the head have been written. Doesn't flush. */
  void writeHeader(long newHeadEnd) {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    header.putLong(MAGIC).putInt(VERSION).putInt(0).putLong(storeId).putLong(number);
    header.putLong(newHeadEnd);
    header.putInt(12, headerChecksum(header));
    write(header.flip(), 0);
    headEnd = newHeadEnd;
  }

  /**
   * Returns the offset after the segment's head, which holds the groups' states. Call {@link #writeHeader} or {@link #header}
   * first.
   */
  long headEnd() {
    return headEnd;
  }

  static Segment open(Disk disk, Path path, long storeId, long number) {
    FileGuard.checkExists(disk, path);
    Disk.File file = FileCalls.call("open", path, () -> disk.open(path, Disk.Access.WRITE));
    Segment opened = new Segment(path, file, storeId, number);
    try {
      // Records the file's identity, to detect a later replacement. Does so only after opening the
      // file, because some file systems give closed files new inode numbers.
      opened.guard = FileGuard.of(disk, path);
      return opened;
    } catch (RuntimeException e) {
      opened.release();
      throw e;
    }
  }

  /** Called when the file of a new segment has received its final name. */
  void onRenamed(Disk disk) {
    guard = FileGuard.of(disk, path);
  }

  /** Throws a {@link io.balsa.raft.model.DataCorruptionException} unless the next start would find this file. */
  void checkInPlace() {
    Objects.requireNonNull(guard).check();
  }

  private static int headerChecksum(ByteBuffer header) {
    CRC32C crc = new CRC32C();
    crc.update(header.duplicate().limit(12).position(0));
    crc.update(header.duplicate().limit(HEADER_BYTES).position(16));
    return (int) crc.getValue();
  }

  /** The result of checking a header. */
  enum HeaderVerdict {
    OURS,
    /** All bytes of the header are zero, because it was never written. */
    BLANK,
    DAMAGED,
    /** The segment belongs to another store, or has a different number in this store. */
    MISPLACED
  }

  HeaderVerdict header() {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    read(header, 0);
    boolean blank = true;
    for (int i = 0; i < HEADER_BYTES; i++) {
      blank &= header.get(i) == 0;
    }
    if (blank) {
      return HeaderVerdict.BLANK;
    }
    if (header.position() < HEADER_BYTES
        || header.getLong(0) != MAGIC
        || header.getInt(12) != headerChecksum(header)) {
      return HeaderVerdict.DAMAGED;
    }
    if (header.getLong(16) != storeId || header.getLong(24) != number) {
      return HeaderVerdict.MISPLACED;
    }
    UnsupportedFormatException.check(path().toString(), "format", header.getInt(8), VERSION);
    headEnd = header.getLong(32);
    return HeaderVerdict.OURS;
  }

  /** Returns the end of the page that contains the offset. An offset on a page boundary is returned unchanged. */
  static long pageEnd(long offset) {
    return (offset + PAGE_BYTES - 1) & -PAGE_BYTES;
  }

  Path path() {
    return path;
  }

  long number() {
    return number;
  }

  RecordFrame.Position positionOf(long offset) {
    return new RecordFrame.Position(storeId, number, offset);
  }

  long size() {
    return FileCalls.call("read the size of", path, file::size);
  }

  void write(ByteBuffer bytes, long offset) {
    try {
      file.writeFully(bytes, offset);
    } catch (IOException e) {
      throw new StorageException("can't write " + path + " at " + offset + ": " + e, e);
    }
  }

  void read(ByteBuffer into, long offset) {
    try {
      file.readFully(into, offset);
    } catch (IOException e) {
      throw new StorageException("can't read " + path + " at " + offset + ": " + e, e);
    }
  }

  /** Makes all writes durable. After an exception the store is unusable: a retry can't recover lost data (trap D4). */
  void force() {
    FileCalls.run("flush", path, file::force);
  }

  void retain() {
    users.incrementAndGet();
  }

  void release() {
    if (users.decrementAndGet() == 0) {
      FileCalls.run("close", path, file::close);
    }
  }

  /** Releases the file for reuse, unless a reader is still using it. Remove the segment from the store's map first. */
  Optional<Disk.File> retire() {
    return users.compareAndSet(1, 0) ? Optional.of(file) : Optional.empty();
  }

  void delete(Disk disk) {
    FileCalls.run("delete", path, () -> disk.delete(path));
    release();
  }
}
