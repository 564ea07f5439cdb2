package io.balsa.kv.etcd.bbolt;

import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * A new file, as a stream of known length. Uses the memory of a few pages, and of the two largest adjacent entries.
 * Immutable.
 */
public final class BboltEncoder {
  /*
   *   | meta | meta | empty free list | the tree of each bucket: leaves, and each branch after its children | root page |
   *
   * The meta pages contain the number of pages, which also determines the id of the root page. measure() finds this
   * number by encoding the buckets without output. open() then repeats the same steps.
   */
  private final List<BboltBucket> buckets;
  private final long pageCount;

  private BboltEncoder(List<BboltBucket> buckets, long pageCount) {
    this.buckets = buckets;
    this.pageCount = pageCount;
  }

  /**
   * Determines the length of a file. Reads all entries.
   *
   * @param buckets in ascending order of their names
   * @param checkpoint called for each entry; may throw an exception to stop
   */
  public static BboltEncoder measure(List<BboltBucket> buckets, Runnable checkpoint) {
    try (PageEncoder encoder = new PageEncoder(buckets, (id, page) -> {})) {
      while (encoder.advance()) {
        checkpoint.run();
      }
      return new BboltEncoder(List.copyOf(buckets), encoder.pageCount());
    }
  }

  public long bytes() {
    return pageCount * BboltFormat.PAGE_BYTES;
  }

  /** Opens the stream. It reads the entries as it is read, and throws what they throw. */
  public InputStream open() {
    return new PageStream();
  }

  /** Encodes entries until the next page is complete. */
  private final class PageStream extends InputStream {
    private final Deque<byte[]> pages = new ArrayDeque<>(List.of(FileHeader.encode(pageCount)));
    private final PageEncoder encoder =
        new PageEncoder(buckets, (id, page) -> pages.add(page.encode(id)));

    /** The position in the first page of the queue. */
    private int position;

    @Override
    public int read() {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int from, int count) {
      while (pages.isEmpty()) {
        if (!encoder.advance()) {
          return -1;
        }
      }
      byte[] page = pages.element();
      int copied = Math.min(count, page.length - position);
      System.arraycopy(page, position, into, from, copied);
      position += copied;
      if (position == page.length) {
        pages.remove();
        position = 0;
      }
      return copied;
    }

    @Override
    public void close() {
      encoder.close();
    }
  }
}
