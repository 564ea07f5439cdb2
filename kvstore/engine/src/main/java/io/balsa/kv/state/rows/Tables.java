package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The key layout of each table in the ordered store. Stateless and thread-safe. */
public final class Tables {
  /** The lease id that sorts last, because the tables order lease ids as unsigned numbers. */
  private static final long HIGHEST_LEASE_ID = 0xffff_ffff_ffff_ffffL;

  /*
   * One ordered store contains all tables. The first byte of a row's key identifies the table.
   *
   *   'K' | key                                    ->  the newest version of an existing key          (VersionRow)
   *   'L' | revision (8) | sub (4)                 ->  the put or delete event at that position       (EventRow)
   *   'I' | key, escaped | ~revision (8) | ~sub(4) ->  the version that the event there superseded    (VersionRow)
   *   'E' | lease id (8)                           ->  granted TTL (8) | deadline (8) | index (8)     (LeaseTable)
   *   'A' | lease id (8) | key                     ->  empty, or count (4) | claim ids (8 each)       (ClaimTable)
   *   'W' | member id (8) | alarm type (4)         ->  the alarm's origin (1)                         (AlarmTable)
   *   'U' | user name                              ->  UserRow                                        (AuthTable)
   *   'R' | role name                              ->  Role                                           (AuthTable)
   *   'P' | revision (8) | sub (4)                 ->  an Event that a standby hasn't applied yet     (StagedEvents)
   *   'M' | 'a'                                    ->  AuthSettings                                   (AuthTable)
   *   'M' | 'c'                                    ->  the lease clock (8)                            (LeaseTable)
   *   'M' | 'j'                                    ->  the index that a lock call must have seen (8)  (ClaimTable)
   *   'M' | 'l'                                    ->  LimitsRow                                      (LimitTable)
   *   'M' | 't'                                    ->  TimelineRow                                    (TimelineTable)
   *   'M' | 's'                                    ->  applied entry, revision, compacted revision    (AppliedStateRow)
   *   'M' | 'f'                                    ->  StandbyPosition: this is a standby cluster, which follows another one
   *   'M' | 'h'                                    ->  what the compaction has removed                (RemovedHistoryRow)
   *   'M' | 'u'                                    ->  empty; exists while a batch is partly written  (UndoLog)
   *   'Z' | the key of another row                 ->  that row before the partly written batch       (UndoLog)
   *
   * Numbers are big-endian, so that the byte order of rows equals their numeric order. A complement
   * (~) reverses the order. In an index row, other fields follow the key. The key is therefore
   * escaped, so that these fields don't affect the order of different keys: each byte 00 becomes 00
   * ff, and 00 00 terminates the key. A terminated key (00 00) sorts before every longer key with
   * the same prefix (00 ff, or a byte above 00).
   */
  private static final byte LATEST = 'K';

  /** The append-only history table. It has its own column family, so that new rows needn't be rewritten. */
  public static final byte LOG = 'L';

  private static final byte INDEX = 'I';

  private static final byte LEASES = 'E';
  private static final byte ATTACHED = 'A';
  private static final byte ALARMS = 'W';
  private static final byte USERS = 'U';
  private static final byte ROLES = 'R';
  private static final byte STAGED = 'P';
  private static final byte UNDO = 'Z';

  public static final byte[] STATE = {'M', 's'};
  public static final byte[] AUTH = {'M', 'a'};
  public static final byte[] HISTORY_REMOVED = {'M', 'h'};
  public static final byte[] LEASE_CLOCK = {'M', 'c'};
  public static final byte[] JOIN_FENCE = {'M', 'j'};
  public static final byte[] LIMITS = {'M', 'l'};
  public static final byte[] TIMELINE = {'M', 't'};
  public static final byte[] STANDBY = {'M', 'f'};
  static final byte[] UNFINISHED = {'M', 'u'};
  public static final byte[] EMPTY_VALUE = new byte[0];

  private static final int ID_BYTES = 1 + Long.BYTES;
  private static final int POSITION_BYTES = Long.BYTES + Integer.BYTES;
  private static final int LOG_KEY_BYTES = 1 + POSITION_BYTES;

  private Tables() {}

  /** A range of rows from {@code fromKey} (inclusive) to {@code toKey} (exclusive). */
  public record Span(byte[] fromKey, byte[] toKey) {}

  public static byte[] latest(ByteString key) {
    byte[] row = new byte[1 + key.size()];
    row[0] = LATEST;
    key.copyTo(row, 1);
    return row;
  }

  /** Returns the rows of the {@code latest} table for a range that is given as {@code key} and {@code range_end}. */
  public static Span latest(ByteString key, ByteString end) {
    byte[] from = latest(key);
    if (end.isEmpty()) {
      return new Span(from, Arrays.copyOf(from, from.length + 1));
    }
    return new Span(from, isUnbounded(end) ? new byte[] {LATEST + 1} : latest(end));
  }

  public static Span allLatest() {
    return table(LATEST);
  }

  /** Returns the user's key in a {@link #latest} row, without copying it. */
  public static ByteString latestKey(byte[] row) {
    return UnsafeByteOperations.unsafeWrap(row, 1, row.length - 1);
  }

  private static boolean isUnbounded(ByteString end) {
    return end.size() == 1 && end.byteAt(0) == 0;
  }

  public static byte[] log(long revision, int sub) {
    return ByteBuffer.allocate(LOG_KEY_BYTES).put(LOG).putLong(revision).putInt(sub).array();
  }

  /** Returns the rows of the events from a position (inclusive) to the last event of {@code throughRevision}. */
  public static Span log(long fromRevision, int fromSub, long throughRevision) {
    return new Span(log(fromRevision, fromSub), log(throughRevision + 1, 0));
  }

  public static long logRevision(byte[] row) {
    return ByteBuffer.wrap(row).getLong(1);
  }

  public static HistoryPosition logPosition(byte[] row) {
    ByteBuffer in = ByteBuffer.wrap(row);
    return new HistoryPosition(in.getLong(1), in.getInt(1 + Long.BYTES));
  }

  public static byte[] index(ByteString key, long revision, int sub) {
    byte[] escaped = escaped(key, POSITION_BYTES + 2);
    int at = escaped.length - POSITION_BYTES;
    ByteBuffer.wrap(escaped, at, POSITION_BYTES).putLong(~revision).putInt(~sub);
    return escaped;
  }

  /** Returns the index rows for a range that is given as {@code key} and {@code range_end}. */
  public static Span index(ByteString key, ByteString end) {
    if (end.isEmpty()) {
      byte[] from = escaped(key, 2);
      byte[] to = from.clone();
      to[to.length - 1] = 1;
      return new Span(from, to);
    }
    return new Span(escaped(key, 0), isUnbounded(end) ? new byte[] {INDEX + 1} : escaped(end, 0));
  }

  /** Writes the table's byte and the escaped key, followed by {@code room} zero bytes. */
  private static byte[] escaped(ByteString key, int room) {
    byte[] bytes = key.toByteArray();
    int zeros = 0;
    for (byte b : bytes) {
      zeros += b == 0 ? 1 : 0;
    }
    byte[] row = new byte[1 + key.size() + zeros + room];
    row[0] = INDEX;
    int at = 1;
    for (byte b : bytes) {
      row[at++] = b;
      if (b == 0) {
        row[at++] = (byte) 0xff;
      }
    }
    return row;
  }

  /** Returns the end of the escaped key in an index row. All index rows of a key are equal up to this position. */
  static int indexKeyEnd(byte[] row) {
    return row.length - POSITION_BYTES;
  }

  /**
   * Given any index row of a key, returns the range of index rows for the key's versions that were superseded after a
   * revision. The rows are ordered from the most recently superseded version to the oldest.
   */
  public static Span indexAfter(byte[] row, long revision) {
    byte[] from = row.clone();
    ByteBuffer.wrap(from, indexKeyEnd(row), POSITION_BYTES).putLong(0).putInt(0);
    byte[] to = row.clone();
    ByteBuffer.wrap(to, indexKeyEnd(row), POSITION_BYTES).putLong(~revision).putInt(0);
    return new Span(from, to);
  }

  /** Returns the exclusive end of a key's index rows, given any one of them. */
  public static byte[] afterIndexKey(byte[] row) {
    byte[] after = Arrays.copyOf(row, indexKeyEnd(row));
    after[after.length - 1] = 1;
    return after;
  }

  public static boolean isSameIndexKey(byte[] row, byte[] other) {
    return row.length == other.length
        && Arrays.equals(row, 0, indexKeyEnd(row), other, 0, indexKeyEnd(other));
  }

  public static long indexRevision(byte[] row) {
    return ~ByteBuffer.wrap(row).getLong(indexKeyEnd(row));
  }

  /** The user's key in an index row. */
  public static ByteString indexKey(byte[] row) {
    byte[] key = new byte[indexKeyEnd(row)];
    int size = 0;
    for (int at = 1; at < indexKeyEnd(row) - 2; at++) {
      key[size++] = row[at];
      if (row[at] == 0) {
        at++;
      }
    }
    return ByteString.copyFrom(key, 0, size);
  }

  public static byte[] staged(long revision, int sub) {
    return ByteBuffer.allocate(LOG_KEY_BYTES).put(STAGED).putLong(revision).putInt(sub).array();
  }

  public static Span allStaged() {
    return table(STAGED);
  }

  static byte[] lease(long id) {
    return withId(LEASES, id);
  }

  public static Span allAttached() {
    return table(ATTACHED);
  }

  public static Span allLeases() {
    return table(LEASES);
  }

  static byte[] attached(long leaseId, ByteString key) {
    byte[] row = Arrays.copyOf(withId(ATTACHED, leaseId), ID_BYTES + key.size());
    key.copyTo(row, ID_BYTES);
    return row;
  }

  static Span attached(long leaseId) {
    byte[] from = withId(ATTACHED, leaseId);
    return new Span(
        from,
        leaseId == HIGHEST_LEASE_ID ? new byte[] {ATTACHED + 1} : withId(ATTACHED, leaseId + 1));
  }

  static ByteString attachedKey(byte[] row) {
    return ByteString.copyFrom(row, ID_BYTES, row.length - ID_BYTES);
  }

  static byte[] alarm(long memberId, int type) {
    return ByteBuffer.allocate(ID_BYTES + Integer.BYTES)
        .put(withId(ALARMS, memberId))
        .putInt(type)
        .array();
  }

  public static Span allAlarms() {
    return table(ALARMS);
  }

  static int alarmType(byte[] row) {
    return ByteBuffer.wrap(row).getInt(ID_BYTES);
  }

  public static byte[] user(String name) {
    return withName(USERS, name);
  }

  public static Span allUsers() {
    return table(USERS);
  }

  public static byte[] role(String name) {
    return withName(ROLES, name);
  }

  public static Span allRoles() {
    return table(ROLES);
  }

  private static byte[] withName(byte table, String name) {
    byte[] utf8 = name.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + utf8.length).put(table).put(utf8).array();
  }

  /** Whether a row belongs to the tables of keys and their history, which change only together with an event. */
  static boolean isVersioned(byte[] row) {
    return row[0] == LATEST || row[0] == LOG || row[0] == INDEX;
  }

  static byte[] undo(byte[] row) {
    return ByteBuffer.allocate(1 + row.length).put(UNDO).put(row).array();
  }

  static byte[] undoneRow(byte[] undo) {
    return Arrays.copyOfRange(undo, 1, undo.length);
  }

  /** Returns all rows except those of the undo log, which is the last table. */
  public static Span allState() {
    return new Span(new byte[0], allUndo().fromKey());
  }

  static Span allUndo() {
    return table(UNDO);
  }

  public static long id(byte[] row) {
    return ByteBuffer.wrap(row).getLong(1);
  }

  private static byte[] withId(byte table, long id) {
    return ByteBuffer.allocate(ID_BYTES).put(table).putLong(id).array();
  }

  private static Span table(byte table) {
    return new Span(new byte[] {table}, new byte[] {(byte) (table + 1)});
  }
}
