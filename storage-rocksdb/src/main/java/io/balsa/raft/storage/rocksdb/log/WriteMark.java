package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.TwoSlotFile;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.nio.file.Path;

/**
 * A file with the sequence number of the last acknowledged write. The write-ahead log alone doesn't show whether an
 * incomplete last record is a torn write or an acknowledged write that was damaged later. The file is written after
 * each flush of the log, but is itself flushed only at a clean stop. A crash of the process therefore loses nothing,
 * but after a power failure, the file may contain an older sequence number. Not thread-safe.
 */
final class WriteMark implements AutoCloseable {
  /** The advice for operators that ends the error messages. */
  private static final String ADVICE =
      ". Let the other members refill this one. The store and RaftServer do so by themselves;"
          + " start a plain RaftNode with an empty directory and refillEmptyDirectory";

  /** Each slot contains the magic "BALSAWRT" and the sequence number. */
  private static final TwoSlotFile.Layout LAYOUT =
      new TwoSlotFile.Layout(0x42414c5341575254L, /* numbers= */ 1, /* slotBytes= */ 20);

  private final Path path;
  private final TwoSlotFile file;

  private WriteMark(Disk disk, Path directory) {
    this.path = directory.resolve("MARK");
    this.file = TwoSlotFile.open(disk, path, Disk.Access.CREATE, LAYOUT);
  }

  static WriteMark in(Disk disk, Path directory) {
    return new WriteMark(disk, directory);
  }

  /** Throws {@link StorageException} if {@code sequence}, the database's last write, precedes an acknowledged write. */
  void check(long sequence) {
    refuseForeign();
    long acknowledged = file.read()[0];
    if (sequence < acknowledged) {
      throw new DataCorruptionException(
          "the log in "
              + path.getParent()
              + " ends at write "
              + sequence
              + ", but "
              + path
              + " says that write "
              + acknowledged
              + " was acknowledged: the end of its write-ahead log is damaged or missing"
              + ADVICE);
    }
  }

  /** Refuses a file that is longer than two slots. A shorter file is valid, because a power failure can truncate it. */
  private void refuseForeign() {
    long bytes = file.sizeBytes();
    if (bytes > 2 * LAYOUT.slotBytes()) {
      throw new DataCorruptionException(
          path
              + " is damaged: its size is "
              + bytes
              + " bytes, but the limit is "
              + 2 * LAYOUT.slotBytes()
              + ADVICE);
    }
  }

  void write(long sequence) {
    file.write(sequence);
  }

  /** Flushes the file at a clean stop, so that the next start can detect any missing writes. */
  void keep() {
    file.force();
  }

  @Override
  public void close() {
    file.close();
  }
}
