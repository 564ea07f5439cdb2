package io.balsa.raft.testkit.disk;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The content of a file: its cached version, its durable version, and the writes that aren't durable yet. Thread-safe.
 */
final class Inode {
  private static final int SECTOR_BYTES = 512;

  /** Only the first {@link #size} bytes belong to the file. The rest is zero, and leaves room for appends. */
  private byte[] cache;

  private int size;
  private byte[] durable;

  /** The writes since the last flush, in order. {@code size} is the file's size after the write. */
  private final List<Write> pending = new ArrayList<>();

  private record Write(long offset, byte[] bytes, int size) {}

  Inode(byte[] content) {
    cache = content.clone();
    size = content.length;
    durable = content.clone();
  }

  synchronized Inode copy() {
    Inode copy = new Inode(durable);
    copy.cache = content();
    copy.size = size;
    copy.pending.addAll(pending);
    return copy;
  }

  synchronized byte[] content() {
    return Arrays.copyOf(cache, size);
  }

  synchronized int size() {
    return size;
  }

  synchronized int read(ByteBuffer into, long offset) {
    if (offset >= size) {
      return -1;
    }
    int count = (int) Math.min(into.remaining(), size - offset);
    into.put(cache, (int) offset, count);
    return count;
  }

  synchronized void write(ByteBuffer from, long offset) {
    byte[] bytes = new byte[from.remaining()];
    from.get(bytes);
    int end = Math.toIntExact(offset + bytes.length);
    if (end > cache.length) {
      cache = Arrays.copyOf(cache, Math.max(end, 2 * size));
    }
    size = Math.max(size, end);
    System.arraycopy(bytes, 0, cache, (int) offset, bytes.length);
    pending.add(new Write(offset, bytes, size));
  }

  /** Flips a random bit of the file, outside its trailing zeros. Returns false if there is no such bit within the flushed size. */
  synchronized boolean flipBit(SplittableRandom random) {
    int used = Math.min(size, durable.length);
    while (used > 0 && cache[used - 1] == 0) {
      used--;
    }
    if (used > 0) {
      int at = random.nextInt(used);
      byte bit = (byte) (1 << random.nextInt(Byte.SIZE));
      cache[at] ^= bit;
      durable[at] ^= bit;
    }
    return used > 0;
  }

  synchronized void truncate() {
    cache = new byte[0];
    size = 0;
    pending.add(new Write(0, new byte[0], 0));
  }

  /**
   * Makes the pending writes durable. Writes that were lost in a failed flush are no longer pending: their data remains
   * in the cache, but never becomes durable.
   */
  synchronized void force() {
    int durableSize = durable.length; // The array grows to its final size at once.
    for (Write write : pending) {
      if (write.size() < durableSize) {
        durable = Arrays.copyOf(durable, write.size());
      } else if (write.size() > durable.length) {
        durable = Arrays.copyOf(durable, Math.max(write.size(), size));
      }
      durableSize = write.size();
      System.arraycopy(write.bytes(), 0, durable, (int) write.offset(), write.bytes().length);
    }
    pending.clear();
  }

  /**
   * Simulates a failed flush. As on ext4 and XFS, the data stays in the cache and is marked as clean, but never becomes durable.
   * The next flush reports success.
   */
  synchronized void failForce() {
    pending.clear();
  }

  /**
   * Returns a possible state after a power failure. Each sector of each pending write survives completely, partially or
   * not at all. The file has one of the sizes that it has had since the last flush.
   */
  synchronized Inode losePower(SplittableRandom random) {
    int draw = random.nextInt(5);
    boolean losesAll = draw == 0;
    boolean keepsAll = draw == 1;
    byte[] surviving = durable.clone();
    for (Write write : pending) {
      if (losesAll) {
        continue;
      }
      if (write.bytes().length == 0) {
        surviving = random.nextBoolean() ? new byte[0] : surviving;
        continue;
      }
      if (write.size() > surviving.length && (keepsAll || random.nextInt(4) > 0)) {
        surviving = Arrays.copyOf(surviving, write.size());
      }
      apply(write, surviving, keepsAll, random);
    }
    return new Inode(surviving);
  }

  private static void apply(Write write, byte[] surviving, boolean whole, SplittableRandom random) {
    int from = (int) write.offset();
    int end = Math.min(surviving.length, from + write.bytes().length);
    while (from < end) {
      int to = Math.min(end, (from / SECTOR_BYTES + 1) * SECTOR_BYTES);
      int first = from;
      int last = to;
      if (!whole) {
        switch (random.nextInt(4)) {
          case 0 -> last = first; // lost
          case 1 -> {
            int tear = random.nextInt(from, to + 1);
            if (random.nextBoolean()) {
              last = tear;
            } else {
              first = tear;
            }
          }
          default -> {}
        }
      }
      System.arraycopy(write.bytes(), first - (int) write.offset(), surviving, first, last - first);
      from = to;
    }
  }
}
