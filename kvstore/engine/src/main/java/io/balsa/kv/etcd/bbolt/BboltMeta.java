package io.balsa.kv.etcd.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The content of a valid meta page.
 *
 * @param root the page of the tree of buckets
 * @param pages the number of pages in use: every page id is below this number
 */
record BboltMeta(int pageBytes, long root, long pages, long transaction) {
  private static final int PAGE_BYTES_MIN = 1024;
  private static final int PAGE_BYTES_MAX = 16 << 20;

  /**
   * Returns the current meta page of a file. As in bbolt, this is the valid one with the higher transaction id. Returns
   * an empty result if neither is valid.
   */
  static Optional<BboltMeta> findCurrent(FileChannel file) throws IOException {
    BboltMeta first = read(file, 0);
    BboltMeta second = null;
    // The offset of the second meta page is the page size. If the first meta page is damaged, that
    // size is unknown, so try all sizes.
    int pageBytes = first == null ? PAGE_BYTES_MIN : first.pageBytes;
    do {
      second = read(file, pageBytes);
      pageBytes *= 2;
    } while (first == null && second == null && pageBytes <= PAGE_BYTES_MAX);
    boolean isSecondNewer =
        second != null && (first == null || second.transaction > first.transaction);
    return Optional.ofNullable(isSecondNewer ? second : first);
  }

  /** Returns whether the first page has the magic number of bbolt, in the given byte order. */
  static boolean hasMagic(FileChannel file, ByteOrder order) throws IOException {
    ByteBuffer page = read(file, 0, order);
    return page != null && page.getInt() == BboltFormat.MAGIC;
  }

  /** Reads the content of a meta page. Returns null if the file is too short. */
  private static @Nullable ByteBuffer read(FileChannel file, long offset, ByteOrder order)
      throws IOException {
    ByteBuffer content = ByteBuffer.allocate(BboltFormat.META_BYTES).order(order);
    while (content.hasRemaining()) {
      if (file.read(content, offset + BboltFormat.PAGE_HEADER_BYTES + content.position()) < 0) {
        return null;
      }
    }
    return content.flip();
  }

  private static @Nullable BboltMeta read(FileChannel file, long offset) throws IOException {
    ByteBuffer in = read(file, offset, ByteOrder.LITTLE_ENDIAN);
    if (in == null
        || in.getLong(BboltFormat.META_CHECKSUM_AT)
            != BboltFormat.checksum(in.array(), 0, BboltFormat.META_CHECKSUM_AT)
        || in.getInt() != BboltFormat.MAGIC
        || in.getInt() != BboltFormat.VERSION) {
      return null;
    }
    int pageBytes = in.getInt();
    int unusedFlags = in.getInt();
    long root = in.getLong();
    long unusedSequence = in.getLong();
    long unusedFreeList = in.getLong();
    BboltMeta meta = new BboltMeta(pageBytes, root, in.getLong(), in.getLong());
    return meta.isPlausible() ? meta : null;
  }

  private boolean isPlausible() {
    return pageBytes >= PAGE_BYTES_MIN
        && pageBytes <= PAGE_BYTES_MAX
        && Integer.bitCount(pageBytes) == 1
        && pages > 0
        && pages <= Integer.MAX_VALUE;
  }
}
