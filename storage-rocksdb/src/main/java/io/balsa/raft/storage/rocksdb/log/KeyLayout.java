package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.GroupId;
import java.nio.ByteBuffer;
import java.util.Locale;

/** The keys of all rows, ordered by group, kind and index, so that each group's log is a contiguous range. */
final class KeyLayout {
  /*
   *   0               8       9               17
   *   +---------------+-------+---------------+
   *   | group       8 | kind 1| index       8 |      big-endian, so that bytes sort as numbers do
   *   +---------------+-------+---------------+
   *
   *   kind                  index              value (behind its checksum, see RowChecksum)
   *   1  incarnation        0                  the number of times the group was opened
   *   2  hard state         0                  the fields of HardState; missing while all are initial
   *   3  base               0                  the base of the log; missing if the log starts with entry 1
   *   4  term start         of the entry       the term; each term's first entry after the base has one
   *   5  membership         of the entry       the term; each membership entry after the base has one
   *   6  entry              of the entry       term, kind, payload (see EntryCodec)
   *
   *   One row belongs to the whole store. It has the unused group −1 and sorts last:
   *   0  format             0                  the version of this layout
   *
   * The codes of the kinds never change.
   */

  public enum Kind {
    FORMAT(0),
    INCARNATION(1),
    HARD_STATE(2),
    BASE(3),
    TERM_START(4),
    MEMBERSHIP(5),
    ENTRY(6);

    private final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }
  }

  private static final int INDEX_AT = 9;
  private static final int KEY_BYTES = 17;
  private static final long WHOLE_STORE = -1;

  private KeyLayout() {}

  /** Returns the key for a kind that has only one row per group. */
  static byte[] key(GroupId group, Kind kind) {
    return key(group, kind, 0);
  }

  static byte[] key(GroupId group, Kind kind, long index) {
    return key(group.value(), kind, index);
  }

  static byte[] formatKey() {
    return key(WHOLE_STORE, Kind.FORMAT, 0);
  }

  /** Returns whether a key has the given group and kind. */
  static boolean belongs(byte[] key, GroupId group, Kind kind) {
    return key.length == KEY_BYTES
        && ByteBuffer.wrap(key).getLong() == group.value()
        && key[8] == kind.code;
  }

  /** Returns a key between the rows of this group and those of the next one. */
  static byte[] keyAfter(GroupId group) {
    return key(group.value() + 1, Kind.FORMAT, 0);
  }

  /** Returns whether a key belongs to a group. The row of the whole store has a negative number in the group's place. */
  static boolean hasGroup(byte[] key) {
    return groupOf(key) >= 0;
  }

  /** Returns the group in a key that {@link #hasGroup}. */
  static long groupOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong();
  }

  /** Returns the index in a key. The key must have been checked with {@link #belongs}. */
  static long indexOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong(INDEX_AT);
  }

  /** Describes a key for error messages. */
  static String describe(byte[] key) {
    ByteBuffer in = ByteBuffer.wrap(key);
    if (key.length != KEY_BYTES) {
      return "a row with a key of " + key.length + " bytes";
    }
    long group = in.getLong();
    byte code = in.get();
    for (Kind kind : Kind.values()) {
      if (kind.code == code) {
        String name = kind.name().toLowerCase(Locale.ROOT).replace('_', ' ');
        return group == WHOLE_STORE
            ? "the store's " + name
            : "the " + name + " of g" + group + " at index " + in.getLong();
      }
    }
    return "a row of the unknown kind " + code;
  }

  private static byte[] key(long group, Kind kind, long index) {
    return ByteBuffer.allocate(KEY_BYTES).putLong(group).put(kind.code).putLong(index).array();
  }
}
