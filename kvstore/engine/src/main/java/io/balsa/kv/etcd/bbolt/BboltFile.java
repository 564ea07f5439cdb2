package io.balsa.kv.etcd.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A bbolt file that is open for reading. Each page is checked before it is used, and only the pages on the path to the
 * current element are in memory. The file must not change while it is open. Several cursors may be used by different
 * threads.
 */
public final class BboltFile implements AutoCloseable {
  /** The ids of the two meta pages are below this number. */
  private static final int FIRST_DATA_PAGE = 2;

  private final FileChannel channel;
  private final BboltMeta meta;

  private BboltFile(FileChannel channel, BboltMeta meta) {
    this.channel = channel;
    this.meta = meta;
  }

  /** Returns whether a file looks like a bbolt file, which may be damaged. */
  public static boolean isBbolt(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return BboltMeta.hasMagic(channel, ByteOrder.LITTLE_ENDIAN)
          || BboltMeta.hasMagic(channel, ByteOrder.BIG_ENDIAN)
          || BboltMeta.findCurrent(channel).isPresent();
    }
  }

  /** @throws BboltException if both meta pages are damaged or the file is shorter than its pages */
  public static BboltFile open(Path file) throws IOException {
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
    try {
      if (BboltMeta.hasMagic(channel, ByteOrder.BIG_ENDIAN)) {
        throw new BboltException("it was written on a big-endian machine, which isn't supported");
      }
      BboltMeta meta =
          BboltMeta.findCurrent(channel)
              .orElseThrow(() ->
                  new BboltException("both meta pages (page 0 at offset 0, page 1) are damaged"));
      if (channel.size() / meta.pageBytes() < meta.pages()) {
        throw new BboltException(
            "it is truncated at offset %d, but should have at least %d bytes"
                .formatted(channel.size(), meta.pages() * meta.pageBytes()));
      }
      return new BboltFile(channel, meta);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** The length of the file, including any bytes after its pages. */
  public long bytes() throws IOException {
    return channel.size();
  }

  /** The total size of the pages in use. */
  public long pageBytesInUse() {
    return meta.pages() * meta.pageBytes();
  }

  int pageBytes() {
    return meta.pageBytes();
  }

  /**
   * Returns a cursor before the first element of a bucket; empty if there is no such bucket.
   *
   * @throws BboltException if a page is damaged
   */
  public Optional<BboltCursor> bucket(byte[] name) throws IOException {
    BboltCursor buckets = BboltCursor.ofPage(this, meta.root());
    while (buckets.next()) {
      if (Arrays.equals(buckets.key(), name)) {
        return Optional.of(buckets.openBucket());
      }
    }
    return Optional.empty();
  }

  /** Returns the CRC-32C of the names, keys and values of all buckets. */
  public int checksum() throws IOException {
    CRC32C checksum = new CRC32C();
    BboltCursor buckets = BboltCursor.ofPage(this, meta.root());
    while (buckets.next()) {
      checksum.update(buckets.key());
      BboltCursor elements = buckets.openBucket();
      while (elements.next()) {
        checksum.update(elements.key());
        checksum.update(elements.value());
      }
    }
    return (int) checksum.getValue();
  }

  /** Reads bytes at any offset into the buffer's remaining space. */
  public void read(long offset, ByteBuffer into) throws IOException {
    long at = offset;
    while (into.hasRemaining()) {
      int count = channel.read(into, at);
      if (count < 0) {
        throw new BboltException("it was truncated at offset " + at + " while it was read");
      }
      at += count;
    }
  }

  /** Whether a tree may contain a page with this id and this number of overflow pages. */
  boolean contains(long page, long overflow) {
    return page >= FIRST_DATA_PAGE && page < meta.pages() && overflow < meta.pages() - page;
  }

  /** @param page the page id, or any number that stands in its place */
  BboltException damaged(long page, String problem) {
    return new BboltException(
        "page %s at offset %s is damaged: %s"
            .formatted(
                Long.toUnsignedString(page),
                Long.toUnsignedString(page * meta.pageBytes()),
                problem));
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
