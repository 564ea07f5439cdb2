package io.balsa.kv.state.rows;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Off-heap memory for values, each of which is a chain of small pages. Memory is allocated on demand and then reused, so
 * changing values leave no garbage in the old generation of the heap. Not thread-safe.
 */
final class ValuePages {
  static final int PAGE_BYTES = 256;

  /** The chain of an empty value, and the end of each chain. */
  static final int NONE = -1;

  private static final int PAGES_PER_CHUNK = 256;

  private final List<ByteBuffer> chunks = new ArrayList<>();
  private int chunksMax;

  /** The successor of each page in its chain. The free pages form a chain, too. */
  private int[] next = new int[0];

  private int firstFree = NONE;
  private int freePages;

  ValuePages(long bytesMax) {
    long pagesMax = Math.min(bytesMax / PAGE_BYTES, Integer.MAX_VALUE / 4);
    this.chunksMax = (int) (pagesMax / PAGES_PER_CHUNK);
  }

  static int pagesFor(int bytes) {
    return (bytes + PAGE_BYTES - 1) / PAGE_BYTES;
  }

  /** Returns whether a value of this size fits, and allocates the memory for it if necessary. */
  boolean makeRoom(int bytes) {
    while (freePages < pagesFor(bytes) && chunks.size() < chunksMax) {
      addChunk();
    }
    return freePages >= pagesFor(bytes);
  }

  /** The allocated memory, including free pages. */
  long bytes() {
    return (long) chunks.size() * PAGES_PER_CHUNK * PAGE_BYTES;
  }

  /** Whether memory is left that no value has used yet. */
  boolean canGrow() {
    return chunks.size() < chunksMax;
  }

  private void addChunk() {
    try {
      chunks.add(ByteBuffer.allocateDirect(PAGES_PER_CHUNK * PAGE_BYTES));
    } catch (OutOfMemoryError e) {
      chunksMax = chunks.size(); // The JVM limits direct memory, and a smaller cache still works.
      return;
    }
    int end = chunks.size() * PAGES_PER_CHUNK;
    if (next.length < end) {
      next = Arrays.copyOf(next, Math.min(2 * end, chunksMax * PAGES_PER_CHUNK));
    }
    for (int page = end - 1; page >= end - PAGES_PER_CHUNK; page--) {
      next[page] = firstFree;
      firstFree = page;
    }
    freePages += PAGES_PER_CHUNK;
  }

  /** Stores a value and returns its first page. {@link #makeRoom} must have returned true. */
  int add(ByteBuffer value) {
    int first = value.hasRemaining() ? firstFree : NONE;
    for (int at = value.position(); at < value.limit(); at += PAGE_BYTES) {
      int page = firstFree;
      int bytes = Math.min(PAGE_BYTES, value.limit() - at);
      chunkOf(page).put(offsetOf(page), value, at, bytes);
      firstFree = next[page];
      freePages--;
      if (at + bytes == value.limit()) {
        next[page] = NONE;
      }
    }
    return first;
  }

  byte[] read(int first, int bytes) {
    byte[] value = new byte[bytes];
    int at = 0;
    for (int page = first; page != NONE; page = next[page]) {
      chunkOf(page).get(offsetOf(page), value, at, Math.min(PAGE_BYTES, bytes - at));
      at += PAGE_BYTES;
    }
    return value;
  }

  /** Frees a chain. The next value receives the same pages. */
  void remove(int first) {
    if (first == NONE) {
      return;
    }
    int last = first;
    for (freePages++; next[last] != NONE; freePages++) {
      last = next[last];
    }
    next[last] = firstFree;
    firstFree = first;
  }

  private ByteBuffer chunkOf(int page) {
    return chunks.get(page / PAGES_PER_CHUNK);
  }

  private static int offsetOf(int page) {
    return page % PAGES_PER_CHUNK * PAGE_BYTES;
  }
}
