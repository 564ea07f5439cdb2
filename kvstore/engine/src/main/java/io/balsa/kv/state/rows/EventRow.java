package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.raft.invariant.Invariant;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A put or delete event in the history.
 *
 * <pre>
 * +----------+---------------+--------------+------------+-------------+-----------+----------+---------+-----------
 * | kind (1) | prev rev. (8) | prev sub (4) | create (8) | version (8) | lease (8) | size (4) | key ... | value ...
 * +----------+---------------+--------------+------------+-------------+-----------+----------+---------+-----------
 *   0 put, 1 delete            position of the superseded version, 0 if the key didn't exist
 * </pre>
 *
 * <p>If the kind has the flag {@link #STAMPED}, the revision's {@link Stamp} precedes the key: time (8), size of the
 * user (2), user. All events of a revision repeat it, because a compaction may remove any of them.
 *
 * <p>The link to the superseded version makes three operations cheap. Reading an event's {@code prev_kv} takes one
 * lookup. Compaction takes one scan of the history, because each event names the version that it superseded. Reading a
 * key at an old revision takes a few steps back from an indexed version (see {@link #isIndexed}).
 */
public record EventRow(
    boolean isDelete,
    HistoryPosition prev,
    long create,
    long version,
    long lease,
    ByteString key,
    ByteString value) {
  /** The size of a row without its stamp, its key and its value. */
  public static final int HEADER_BYTES = 41;

  /** The size of the part of a row that {@link #timeIn} reads. */
  public static final int TIME_END = HEADER_BYTES + Long.BYTES;

  /** The size of the part of a row that {@link #prevIn} reads. */
  public static final int PREV_END = 1 + Long.BYTES + Integer.BYTES;

  /**
   * The maximum number of links to follow from an indexed version to an older one. Must never change, because it
   * determines which index rows exist.
   */
  static final int LINKS_MAX = 16;

  private static final int DELETE = 1;
  private static final int STAMPED = 2;
  private static final int USER_AT = HEADER_BYTES + Long.BYTES + Short.BYTES;
  private static final int USER_BYTES_MAX = 3 * Stamp.USER_CHARS_MAX;

  public static EventRow put(
      ByteString key, HistoryPosition prev, VersionRow written, ByteString value) {
    return new EventRow(
        false, prev, written.create(), written.version(), written.lease(), key, value);
  }

  public static EventRow delete(ByteString key, HistoryPosition prev) {
    return new EventRow(true, prev, 0, 0, 0, key, ByteString.EMPTY);
  }

  /**
   * An event without a key, which no request returns. etcd's tools write one to raise the revision of a restored cluster,
   * and etcd's checksum covers it.
   */
  public static EventRow revisionOnly() {
    return new EventRow(false, HistoryPosition.NONE, 0, 0, 0, ByteString.EMPTY, ByteString.EMPTY);
  }

  /** Reads the event to which a row refers. Throws an {@link Invariant.Violation} if the event is missing. */
  public static EventRow read(OrderedReader rows, HistoryPosition position) {
    return decode(
        requirePresent(rows.get(Tables.log(position.revision(), position.sub())), position));
  }

  /** Like {@link #read}, but adds nothing to the store's cache. */
  public static EventRow readUncached(OrderedReader rows, HistoryPosition position) {
    byte[] row = rows.uncachedGet(Tables.log(position.revision(), position.sub()));
    return decode(requirePresent(row, position));
  }

  /** Like {@link #read}, but doesn't read the key and the value. */
  static EventRow readHeader(OrderedReader rows, HistoryPosition position) {
    byte[] row = rows.getValuePrefix(Tables.log(position.revision(), position.sub()), HEADER_BYTES);
    return decodeHeader(requirePresent(row, position));
  }

  private static byte[] requirePresent(byte @Nullable [] row, HistoryPosition position) {
    if (row == null) {
      throw new Invariant.Violation(
          "the history has no event at " + position + ", although a row refers to it");
    }
    return row;
  }

  /**
   * Returns whether the index has a row for the version that this event superseded. The index contains the last version
   * of each generation of a key, and one in {@value #LINKS_MAX} of the earlier versions. Most puts therefore write no
   * index row, but every old version is only a few links away from an indexed one.
   */
  public boolean isIndexed() {
    return isDelete || version % LINKS_MAX == 0;
  }

  /** Returns the size of the encoded row, with which the event counts against the storage quota. */
  public int rowBytes(Stamp stamp) {
    int keyAt =
        stamp.timeMillis() == 0
            ? HEADER_BYTES
            : USER_AT + stamp.user().getBytes(StandardCharsets.UTF_8).length;
    return keyAt + key.size() + value.size();
  }

  byte[] encode(Stamp stamp) {
    boolean isStamped = stamp.timeMillis() != 0;
    byte[] user = stamp.user().getBytes(StandardCharsets.UTF_8);
    ByteBuffer out = ByteBuffer.allocate(rowBytes(stamp));
    out.put((byte) ((isDelete ? DELETE : 0) | (isStamped ? STAMPED : 0)));
    out.putLong(prev.revision()).putInt(prev.sub());
    out.putLong(create).putLong(version).putLong(lease).putInt(key.size());
    if (isStamped) {
      out.putLong(stamp.timeMillis()).putShort((short) user.length).put(user);
    }
    key.copyTo(out);
    value.copyTo(out);
    return out.array();
  }

  /** Decodes a row without copying the key and the value. */
  public static EventRow decode(byte[] row) {
    Invariant.check(row.length >= HEADER_BYTES, "an event row has only %d bytes", row.length);
    int keySize = ByteBuffer.wrap(row).getInt(HEADER_BYTES - Integer.BYTES);
    int keyAt = keyAt(row);
    int valueAt = keyAt + keySize;
    return decode(
        row,
        UnsafeByteOperations.unsafeWrap(row, keyAt, keySize),
        UnsafeByteOperations.unsafeWrap(row, valueAt, row.length - valueAt));
  }

  private static int keyAt(byte[] row) {
    return (row[0] & STAMPED) == 0
        ? HEADER_BYTES
        : USER_AT + ByteBuffer.wrap(row).getShort(USER_AT - Short.BYTES);
  }

  /** Reads only the stamp of a cursor's row. */
  public static Stamp stampAt(StoreCursor cursor) {
    byte[] row = cursor.valuePrefix(USER_AT + USER_BYTES_MAX);
    if ((row[0] & STAMPED) == 0) {
      return Stamp.NONE;
    }
    String user = new String(row, USER_AT, keyAt(row) - USER_AT, StandardCharsets.UTF_8);
    return new Stamp(timeIn(row), user);
  }

  /** Returns the time of a row's stamp; 0 if it has none. */
  public static long timeIn(byte[] row) {
    return (row[0] & STAMPED) == 0 ? 0 : ByteBuffer.wrap(row).getLong(HEADER_BYTES);
  }

  /** Decodes a row of which only the first {@link #HEADER_BYTES} were read. The key and the value are empty. */
  public static EventRow decodeHeader(byte[] row) {
    return decode(row, ByteString.EMPTY, ByteString.EMPTY);
  }

  /** Returns the position of the superseded version, given the first {@link #PREV_END} bytes of a row. */
  public static HistoryPosition prevIn(byte[] prefix) {
    ByteBuffer in = ByteBuffer.wrap(prefix, 1, PREV_END - 1);
    return new HistoryPosition(in.getLong(), in.getInt());
  }

  private static EventRow decode(byte[] row, ByteString key, ByteString value) {
    ByteBuffer in = ByteBuffer.wrap(row);
    boolean isDelete = (in.get() & DELETE) != 0;
    HistoryPosition prev = new HistoryPosition(in.getLong(), in.getInt());
    return new EventRow(isDelete, prev, in.getLong(), in.getLong(), in.getLong(), key, value);
  }

  public KeyValue toKeyValue(long revision) {
    return new VersionRow(new HistoryPosition(revision, 0), create, version, lease, null)
        .toKeyValue(key, value);
  }

  /** Converts the row to an event of the API, without {@code prev_kv}. */
  public Event.Builder toEvent(long revision) {
    if (isDelete) {
      KeyValue gone = KeyValue.newBuilder().setKey(key).setModRevision(revision).build();
      return Event.newBuilder().setType(Event.EventType.DELETE).setKv(gone);
    }
    return Event.newBuilder().setType(Event.EventType.PUT).setKv(toKeyValue(revision));
  }
}
