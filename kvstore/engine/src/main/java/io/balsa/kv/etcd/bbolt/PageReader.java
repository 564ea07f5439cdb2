package io.balsa.kv.etcd.bbolt;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Reads the pages of a tree. Most leaves follow each other in the file, so the next ones are read ahead. Not
 * thread-safe.
 */
final class PageReader {
  private static final int WINDOW_BYTES = 128 << 10;

  /** The size of the largest read-ahead buffer that is reused. A larger one, which a large value has needed, is dropped. */
  private static final int REUSED_BYTES_MAX = 2 << 20;

  private final BboltFile file;

  /** The part of the file that was read ahead. Reuses its memory, which then remains in the CPU cache. */
  private ByteBuffer window = ByteBuffer.allocate(0);

  private long windowAt;

  /** The file offset after the last page that was read without read-ahead. */
  private long lastSingle = -1;

  PageReader(BboltFile file) {
    this.file = file;
  }

  /** Returns the bytes at an offset, which must be within the pages in use. They are valid until the next call. */
  ByteBuffer read(long offset, int size) throws IOException {
    if (offset < windowAt || offset + size > windowAt + window.limit()) {
      boolean isNext = offset >= windowAt && offset <= windowAt + window.limit();
      if (!isNext && offset != lastSingle) {
        // Read an out-of-sequence page, such as a branch between two leaves, on its own. The window
        // then remains valid for the next leaf.
        lastSingle = offset + size;
        return read(offset, ByteBuffer.allocate(size));
      }
      long available = Math.min(WINDOW_BYTES, file.pageBytesInUse() - offset);
      window = read(offset, newWindow((int) Math.max(size, available)));
      windowAt = offset;
    }
    return window.slice((int) (offset - windowAt), size).order(ByteOrder.LITTLE_ENDIAN);
  }

  private ByteBuffer newWindow(int bytes) {
    boolean isReusable = window.capacity() >= bytes && window.capacity() <= REUSED_BYTES_MAX;
    return isReusable ? window.clear().limit(bytes) : ByteBuffer.allocate(bytes);
  }

  private ByteBuffer read(long offset, ByteBuffer into) throws IOException {
    file.read(offset, into);
    return into.flip().order(ByteOrder.LITTLE_ENDIAN);
  }
}
