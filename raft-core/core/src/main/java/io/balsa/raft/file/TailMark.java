package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.file.format.TwoSlotFile;
import java.nio.file.Path;

/**
 * Stores the position up to which the log is durable. Recovery uses it to distinguish a torn write from corruption of
 * acknowledged data. The mark is written after each flush of the log, but the mark itself is flushed only at a clean
 * stop. It always survives a crash of the process, and usually survives a crash of the machine. Not thread-safe.
 */
final class TailMark implements AutoCloseable {
  private static final String NAME = "tail";
  private static final Point BEGINNING = new Point(0, 0);

  private final TwoSlotFile file;

  private TailMark(TwoSlotFile file) {
    this.file = file;
  }

  /** A position in the log. All data before this position is durable. */
  record Point(long segment, long offset) {}

  static TailMark open(Disk disk, Path directory, long storeId) {
    return open(disk, directory, Disk.Access.CREATE, storeId);
  }

  private static TailMark open(Disk disk, Path directory, Disk.Access access, long storeId) {
    return new TailMark(
        TwoSlotFile.open(
            disk,
            directory.resolve(NAME),
            access,
            new TwoSlotFile.Layout(storeId, /* numbers= */ 2, /* slotBytes= */ 32)));
  }

  /** Like {@link #read}, but doesn't create a missing file. */
  static Point readIn(Disk disk, Path directory, long storeId) {
    Path path = directory.resolve(NAME);
    if (!FileCalls.call("read", path, () -> disk.exists(path))) {
      return BEGINNING;
    }
    try (TailMark mark = open(disk, directory, Disk.Access.READ, storeId)) {
      return mark.read();
    }
  }

  /** Returns the latest intact record of the position up to which the log is durable, or the start of the log if there is none. */
  Point read() {
    long[] numbers = file.read();
    return new Point(numbers[0], numbers[1]);
  }

  void write(long segment, long offset) {
    file.write(segment, offset);
  }

  /** Closes the file. If {@code flush} is true, the last stored position is made durable; pass false after a log failure. */
  void close(boolean flush) {
    try (file) {
      if (flush) {
        file.force();
      }
    }
  }

  @Override
  public void close() {
    close(false);
  }
}
