package io.balsa.kv.snapshot;

import io.balsa.kv.snapshot.SnapshotArchive.Item;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/** Diagnoses and locates the damage in an invalid snapshot. */
final class SnapshotDiagnosis {
  private static final String ADVICE = "; save a new snapshot or use another copy";

  private SnapshotDiagnosis() {}

  /** Diagnoses a file that can't be a complete snapshot because of its length. */
  static SnapshotException ofInvalidLength(Path file, FileChannel channel) throws IOException {
    return new SnapshotException(
        file, "is truncated at offset " + channel.size() + ", or isn't a snapshot" + ADVICE);
  }

  static SnapshotException locate(Path file, FileChannel channel, long archiveBytes)
      throws IOException {
    TarReader reader = new TarReader(channel, archiveBytes);
    List<Item> items;
    try {
      items = reader.readAll();
    } catch (IllegalArgumentException e) {
      return new SnapshotException(
          file,
          "is damaged or truncated at offset " + reader.offset() + ": " + e.getMessage() + ADVICE);
    }
    return items.stream()
        .filter(item -> item.name().equals(SnapshotEncoder.CHECKSUMS))
        .findFirst()
        .map(sums -> compare(file, channel, items, sums))
        .orElseGet(() -> new SnapshotException(file, "is damaged at an unknown offset" + ADVICE));
  }

  private static SnapshotException compare(
      Path file, FileChannel channel, List<Item> items, Item sums) {
    try {
      long covered = sums.offset() - TarHeader.BLOCK_BYTES;
      if (sums.bytes() != BlockChecksums.bytesFor(covered) || sums.bytes() > Integer.MAX_VALUE) {
        return new SnapshotException(
            file, "is damaged at offset " + covered + ": its checksums have a wrong size" + ADVICE);
      }
      ByteBuffer expected =
          ByteBuffer.wrap(SnapshotArchive.read(channel, sums.offset(), (int) sums.bytes()));
      for (long at = 0; at < covered; at += BlockChecksums.BLOCK_BYTES) {
        int bytes = (int) Math.min(BlockChecksums.BLOCK_BYTES, covered - at);
        BlockChecksums actual = new BlockChecksums();
        actual.update(SnapshotArchive.read(channel, at, bytes), 0, bytes);
        if (ByteBuffer.wrap(actual.finish()).getInt() != expected.getInt()) {
          return damagedBlock(file, items, at, at + bytes);
        }
      }
      return new SnapshotException(
          file,
          "is damaged after offset "
              + covered
              + ", in its checksums or its hash; the data is intact"
              + ADVICE);
    } catch (IOException e) {
      return new SnapshotException(file, "can't be read: " + e.getMessage());
    }
  }

  private static SnapshotException damagedBlock(Path file, List<Item> items, long from, long to) {
    List<String> names =
        items.stream()
            .filter(item -> item.offset() < to && item.offset() + item.bytes() > from)
            .map(Item::name)
            .toList();
    return new SnapshotException(
        file,
        "is damaged between offsets "
            + from
            + " and "
            + to
            + (names.isEmpty() ? "" : " (" + String.join(", ", names) + ")")
            + ADVICE);
  }
}
