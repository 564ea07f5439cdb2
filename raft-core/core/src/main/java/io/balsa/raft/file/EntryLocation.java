package io.balsa.raft.file;

/** The location of an entry, encoded as one {@code long}: the number of the segment and the offset in that segment. */
final class EntryLocation {
  static final long UNKNOWN = 0;
  private static final int OFFSET_BITS = 36;

  private EntryLocation() {}

  static long of(long segment, long offset) {
    return segment << OFFSET_BITS | offset;
  }

  static long segment(long location) {
    return location >>> OFFSET_BITS;
  }

  static long offset(long location) {
    return location & ((1L << OFFSET_BITS) - 1);
  }
}
