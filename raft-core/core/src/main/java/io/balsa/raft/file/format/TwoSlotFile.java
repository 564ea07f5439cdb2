package io.balsa.raft.file.format;

import io.balsa.raft.file.disk.Disk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * A small file that stores a few increasing numbers. Writes alternate between two slots, so a torn write leaves the
 * previous numbers intact. Not thread-safe.
 */
public final class TwoSlotFile implements AutoCloseable {
  /*
   *   slot:  0          8             8 + 8 n
   *          +----------+-------------+------------+---------+
   *          | magic  8 | n numbers   | CRC-32C  4 | padding |     the checksum covers all previous bytes
   *          +----------+-------------+------------+---------+
   */

  public record Layout(long magic, int numbers, int slotBytes) {
    int crcAt() {
      return (1 + numbers) * Long.BYTES;
    }
  }

  private static final int DIRECT_BYTES_MAX = 512;

  private final Path path;
  private final Disk.File file;
  private final Layout layout;
  private final ByteBuffer slot;
  private int currentSlot;

  private TwoSlotFile(Path path, Disk.File file, Layout layout) {
    this.path = path;
    this.file = file;
    this.layout = layout;
    // Large slots belong to files that are opened for each write. Their direct buffers would pile
    // up.
    this.slot =
        layout.slotBytes() <= DIRECT_BYTES_MAX
            ? ByteBuffer.allocateDirect(layout.slotBytes())
            : ByteBuffer.allocate(layout.slotBytes());
  }

  public static TwoSlotFile open(Disk disk, Path path, Disk.Access access, Layout layout) {
    return FileCalls.call(
        "open", path, () -> new TwoSlotFile(path, disk.open(path, access), layout));
  }

  /** Returns the latest numbers from an intact slot, or zeros if no slot is intact. */
  public long[] read() {
    long[] latest = new long[layout.numbers()];
    for (int i = 0; i < 2; i++) {
      ByteBuffer buffer = ByteBuffer.allocate(layout.slotBytes());
      long offset = (long) i * layout.slotBytes();
      FileCalls.run("read", path, () -> file.readFully(buffer, offset));
      boolean isIntact =
          !buffer.hasRemaining()
              && buffer.getLong(0) == layout.magic()
              && buffer.getInt(layout.crcAt()) == checksum(buffer);
      long[] numbers = new long[layout.numbers()];
      buffer.position(Long.BYTES).asLongBuffer().get(numbers);
      if (isIntact && Arrays.compare(numbers, latest) > 0) {
        latest = numbers;
        currentSlot = i; // the next write uses the other slot
      }
    }
    return latest;
  }

  public void write(long... numbers) {
    slot.clear().putLong(layout.magic());
    for (long number : numbers) {
      slot.putLong(number);
    }
    slot.putInt(checksum(slot)).rewind().limit(layout.slotBytes());
    currentSlot = 1 - currentSlot;
    FileCalls.run(
        "write", path, () -> file.writeFully(slot, (long) currentSlot * layout.slotBytes()));
  }

  private int checksum(ByteBuffer of) {
    CRC32C crc = new CRC32C();
    crc.update(of.duplicate().position(0).limit(layout.crcAt()));
    return (int) crc.getValue();
  }

  public long sizeBytes() {
    return FileCalls.call("read", path, file::size);
  }

  public void force() {
    FileCalls.run("flush", path, file::force);
  }

  @Override
  public void close() {
    FileCalls.run("close", path, file::close);
  }
}
