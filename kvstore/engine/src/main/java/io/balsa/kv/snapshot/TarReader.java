package io.balsa.kv.snapshot;

import io.balsa.kv.snapshot.SnapshotArchive.Item;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Lists the files of a tar archive. Not thread-safe. */
final class TarReader {
  private static final Item END = new Item("", 0, 0);

  private final FileChannel channel;
  private final long archiveBytes;
  private long offset;

  TarReader(FileChannel channel, long archiveBytes) {
    this.channel = channel;
    this.archiveBytes = archiveBytes;
  }

  /** Returns the offset of the next header or, after a failure, the offset of the invalid header. */
  long offset() {
    return offset;
  }

  /** Returns the files in order. Throws an IllegalArgumentException if the archive is invalid at {@link #offset}. */
  List<Item> readAll() throws IOException {
    List<Item> items = new ArrayList<>();
    for (Item item = next(); item != END; item = next()) {
      items.add(item);
    }
    return items;
  }

  private Item next() throws IOException {
    if (offset + TarHeader.BLOCK_BYTES > archiveBytes) {
      throw new IllegalArgumentException("the archive is truncated");
    }
    byte[] block = SnapshotArchive.read(channel, offset, TarHeader.BLOCK_BYTES);
    if (isBlank(block)) {
      long left = archiveBytes - offset - TarHeader.BLOCK_BYTES;
      if (left != TarHeader.BLOCK_BYTES
          || !isBlank(
              SnapshotArchive.read(
                  channel, offset + TarHeader.BLOCK_BYTES, TarHeader.BLOCK_BYTES))) {
        throw new IllegalArgumentException("unexpected data after the last file");
      }
      return END;
    }
    TarHeader.Fields header = TarHeader.read(block);
    if (header.bytes() > archiveBytes - offset - TarHeader.BLOCK_BYTES) {
      throw new IllegalArgumentException(
          header.name() + " should have " + header.bytes() + " bytes, but the archive is shorter");
    }
    Item item = new Item(header.name(), offset + TarHeader.BLOCK_BYTES, header.bytes());
    offset += TarHeader.entryBytes(header.bytes());
    return item;
  }

  private static boolean isBlank(byte[] block) {
    return Arrays.equals(block, new byte[block.length]);
  }
}
