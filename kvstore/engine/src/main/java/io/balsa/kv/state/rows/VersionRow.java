package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.raft.invariant.Invariant;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A version of a key. The row of the newest version contains the value if the value is small. The row of a superseded
 * version contains no value.
 *
 * <pre>
 * +---------+---------+------------+-------------+-----------+-----------+-----------
 * | mod (8) | sub (4) | create (8) | version (8) | lease (8) | value (1) | value ...
 * +---------+---------+------------+-------------+-----------+-----------+-----------
 *                                                 0 inline, 1 in history only
 * </pre>
 *
 * <p>The history contains every value once, in rows that are rarely rewritten. RocksDB's compaction, however, rewrites
 * version rows repeatedly. A version row therefore contains a copy of the value only if the value is so small that the
 * copy costs less than a lookup in the history.
 *
 * @param position the event that wrote the version
 * @param create the revision that started the key's current generation
 * @param version the number of writes in this generation
 * @param knownValue the value; null if it must be read from the history
 */
public record VersionRow(
    HistoryPosition position,
    long create,
    long version,
    long lease,
    @Nullable ByteString knownValue) {
  /** The size of a row without its value. */
  public static final int HEADER_BYTES = 37;

  /** The maximum size of an inline value. */
  public static final int SMALL_VALUE_BYTES_MAX = 256;

  private static final byte INLINE = 0;
  private static final byte IN_HISTORY = 1;

  /** Creates a new version. The caller must also write the value to the history. */
  public static VersionRow of(
      HistoryPosition position, long create, long version, long lease, ByteString value) {
    boolean small = value.size() <= SMALL_VALUE_BYTES_MAX;
    return new VersionRow(position, create, version, lease, small ? value : null);
  }

  public byte[] encode() {
    int valueBytes = knownValue == null ? 0 : knownValue.size();
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + valueBytes);
    out.putLong(position.revision()).putInt(position.sub());
    out.putLong(create).putLong(version).putLong(lease);
    out.put(knownValue == null ? IN_HISTORY : INLINE);
    if (knownValue != null) {
      knownValue.copyTo(out);
    }
    return out.array();
  }

  /** Decodes a row without copying the value. */
  public static VersionRow decode(byte[] row) {
    Invariant.check(row.length >= HEADER_BYTES, "a version row has only %d bytes", row.length);
    boolean isInline = row[HEADER_BYTES - 1] == INLINE;
    return decode(
        row,
        isInline
            ? UnsafeByteOperations.unsafeWrap(row, HEADER_BYTES, row.length - HEADER_BYTES)
            : null);
  }

  /** Decodes the version without its value from the first {@link #HEADER_BYTES} of its row. */
  public static VersionRow decodeHeader(byte[] row) {
    Invariant.check(row.length >= HEADER_BYTES, "a version row has only %d bytes", row.length);
    return decode(row, null);
  }

  private static VersionRow decode(byte[] row, @Nullable ByteString knownValue) {
    ByteBuffer in = ByteBuffer.wrap(row);
    HistoryPosition position = new HistoryPosition(in.getLong(), in.getInt());
    return new VersionRow(position, in.getLong(), in.getLong(), in.getLong(), knownValue);
  }

  public VersionRow withoutInlineValue() {
    return knownValue == null ? this : new VersionRow(position, create, version, lease, null);
  }

  /** Returns this version with its value, for readers. The result must not be encoded, because the value may be large. */
  public VersionRow withValue(ByteString value) {
    return new VersionRow(position, create, version, lease, value);
  }

  public VersionRow withoutLease() {
    return lease == 0 ? this : new VersionRow(position, create, version, 0, knownValue);
  }

  /**
   * Follows the links back to the version that was current at a revision. Returns null if the key's generation started
   * after that revision.
   */
  public @Nullable VersionRow at(long revision, OrderedReader rows) {
    if (create > revision) {
      return null;
    }
    if (position.revision() <= revision) {
      return this;
    }
    HistoryPosition current = position;
    EventRow event = EventRow.readHeader(rows, current);
    while (current.revision() > revision) {
      current = event.prev();
      if (current.isNone()) {
        return null; // A standby has followed an update of a key that it lacked.
      }
      event = EventRow.readHeader(rows, current);
    }
    return new VersionRow(current, event.create(), event.version(), event.lease(), null);
  }

  /** The API's key-value pair of this version, without the value. */
  public KeyValue.Builder withoutValue(ByteString key) {
    return KeyValue.newBuilder()
        .setKey(key)
        .setCreateRevision(create)
        .setModRevision(position.revision())
        .setVersion(version)
        .setLease(lease);
  }

  public KeyValue toKeyValue(ByteString key, ByteString value) {
    return withoutValue(key).setValue(value).build();
  }
}
