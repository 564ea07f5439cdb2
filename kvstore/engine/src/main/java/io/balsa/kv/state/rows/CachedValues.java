package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

/**
 * Decides which values a {@link VersionShard} keeps in its limited memory. Not thread-safe.
 *
 * <p>The nodes of Kubernetes renew their leases in a cycle. If the cycle doesn't fit, LRU evicts each value before its
 * next use. A full cache therefore admits a value only in place of an unused one (CLOCK, with a slow hand). Each value saves
 * one lookup regardless of its size, so small values always displace large ones.
 */
final class CachedValues {
  /** Marks a key whose next value is to be cached. Never stored. */
  static final Value WANTED = new Value();

  /** Marks a key whose value wasn't admitted. Never stored. */
  static final Value REJECTED = new Value();

  private static final int SMALL_BYTES_MAX = 2 << 10;

  /** A single value can use at most the cache's memory divided by this number. */
  private static final int VALUES_MIN = 16;

  /** Each time a full cache has rejected this many values, it checks whether its oldest value is unused and can be evicted. */
  private static final int MISSES_PER_CHECK = 8;

  private final ValuePages pages;
  private final long valueBytesMax;

  // The heads of two circular lists. The oldest value follows the head.
  private final Value small = Value.emptyList();
  private final Value large = Value.emptyList();

  private int misses;

  /** The handle of a value, which may have been evicted. */
  static final class Value {
    private Value older = this;
    private Value newer = this;
    private int firstPage;
    private int bytes;

    /** Whether the value was read or replaced since its admission or its last check. */
    private boolean isUsed;

    private static Value emptyList() {
      return new Value();
    }

    boolean isStored() {
      return newer != this;
    }

    private void appendTo(Value head) {
      newer = head;
      older = head.older;
      older.newer = this;
      head.older = this;
    }

    private void unlink() {
      older.newer = newer;
      newer.older = older;
      older = this;
      newer = this;
    }
  }

  CachedValues(long bytesMax) {
    this.pages = new ValuePages(bytesMax);
    this.valueBytesMax = bytesMax / VALUES_MIN;
  }

  long bytes() {
    return pages.bytes();
  }

  /** Whether values can be added without evicting others. */
  boolean isFilling() {
    return pages.canGrow();
  }

  /** Returns the handle of a new value; {@link #REJECTED} if the value isn't admitted. */
  Value add(ByteString bytes) {
    if (bytes.size() > valueBytesMax || !makeRoom(bytes.size())) {
      return REJECTED;
    }
    Value value = new Value();
    store(value, bytes);
    value.appendTo(listFor(bytes.size()));
    return value;
  }

  private Value listFor(int bytes) {
    return bytes <= SMALL_BYTES_MAX ? small : large;
  }

  private void store(Value value, ByteString bytes) {
    value.firstPage = pages.add(bytes.asReadOnlyByteBuffer());
    value.bytes = bytes.size();
  }

  private boolean makeRoom(int bytes) {
    if (pages.makeRoom(bytes)) {
      return true;
    }
    if (listFor(bytes) == small && large.isStored()) {
      remove(large.newer);
    } else if (++misses % MISSES_PER_CHECK == 0) {
      checkOldest(large);
      checkOldest(small);
    }
    return pages.makeRoom(bytes);
  }

  private void checkOldest(Value head) {
    Value oldest = head.newer;
    if (oldest.isUsed) {
      oldest.isUsed = false;
      oldest.unlink();
      oldest.appendTo(head);
    } else {
      remove(oldest);
    }
  }

  /** Replaces a stored value in place. Returns false if the new value needs a different number of pages. */
  boolean replace(Value value, ByteString bytes) {
    boolean fits = ValuePages.pagesFor(bytes.size()) == ValuePages.pagesFor(value.bytes);
    if (fits) {
      pages.remove(value.firstPage);
      store(value, bytes);
    }
    return fits;
  }

  /** Returns a copy of a stored value. */
  ByteString read(Value value) {
    value.isUsed = true;
    return UnsafeByteOperations.unsafeWrap(pages.read(value.firstPage, value.bytes));
  }

  /** Has no effect if the value isn't stored. */
  void remove(Value value) {
    if (value.isStored()) {
      pages.remove(value.firstPage);
      value.unlink();
    }
  }
}
