package io.balsa.raft.file.log;

/** The location of an entry, encoded as one {@code long}: the number of the segment and the offset in that segment. */
public final class EntryLocation {
  static final long UNKNOWN = 0;
  private static final int OFFSET_BITS = 36;

  private EntryLocation() {}

  public static long of(long segment, long offset) {
    return segment << OFFSET_BITS | offset;
  }

  public static long segment(long location) {
    return location >>> OFFSET_BITS;
  }

  public static long offset(long location) {
    return location & ((1L << OFFSET_BITS) - 1);
  }
}
