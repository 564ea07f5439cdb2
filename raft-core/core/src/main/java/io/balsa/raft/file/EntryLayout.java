package io.balsa.raft.file;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.StorageException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The format of an entry within a batch record. Each entry has its own checksum, because entries are read individually.
 *
 * <pre>
 *   0          8            12             16        17       25
 *   +----------+------------+--------------+---------+--------+-----------+
 *   | term     | checksum   | payload size | kind    | time   | payload … |
 *   +----------+------------+--------------+---------+--------+-----------+
 * </pre>
 *
 * <p>The checksum (CRC-32C) covers the group, index, term, kind, time and payload. It therefore also reveals an entry
 * at the wrong position.
 */
final class EntryLayout {
  static final int HEADER_BYTES = 25;
  private static final int KIND_AT = 16;

  private EntryLayout() {}

  static long sizeOf(Entry entry) {
    return HEADER_BYTES + (long) entry.payload().size();
  }

  static void write(ByteBuffer out, GroupId group, Entry entry) {
    writeHeader(out, group, entry);
    entry.payload().writeTo(out);
  }

  static void writeHeader(ByteBuffer out, GroupId group, Entry entry) {
    CRC32C crc = begin(group, entry.index(), entry.term(), entry.kind().code(), entry.timeMillis());
    entry.payload().update(crc);
    out.putLong(entry.term());
    out.putInt((int) crc.getValue());
    out.putInt(entry.payload().size());
    out.put((byte) entry.kind().code());
    out.putLong(entry.timeMillis());
  }

  static int payloadBytes(ByteBuffer header, int at) {
    return header.getInt(at + 12);
  }

  /** Reads the entry at the buffer's position. Throws {@link StorageException} if the entry is corrupt or misplaced. */
  static Entry read(ByteBuffer in, GroupId group, long index) {
    return read(in, group, index, true);
  }

  /** Like {@link #read}, but returns a payload only for a membership entry. Still verifies the checksum. */
  static Entry readHead(ByteBuffer in, GroupId group, long index) {
    return read(in, group, index, false);
  }

  /** Returns the number of bytes that a {@link SegmentSummary} keeps of an entry: its header, and the payload of a membership. */
  static int summaryBytes(ByteBuffer in, int at) {
    return HEADER_BYTES
        + (in.get(at + KIND_AT) == Entry.Kind.MEMBERSHIP.code() ? payloadBytes(in, at) : 0);
  }

  /** Like {@link #readHead}, for an entry in a {@link SegmentSummary}, which omits the payloads of commands. */
  static Entry readSummary(ByteBuffer in, GroupId group, long index) {
    int at = in.position();
    Entry.Kind kind = Entry.Kind.ofCode(in.get(at + KIND_AT));
    if (kind == Entry.Kind.MEMBERSHIP) {
      return read(in, group, index);
    }
    in.position(at + HEADER_BYTES);
    return new Entry(
        new EntryId(in.getLong(at), index), kind, Bytes.EMPTY, in.getLong(at + KIND_AT + 1));
  }

  private static Entry read(ByteBuffer in, GroupId group, long index, boolean withPayload) {
    long term = in.getLong();
    int checksum = in.getInt();
    int payloadBytes = in.getInt();
    int kind = in.get();
    long timeMillis = in.getLong();
    int end = in.position() + payloadBytes;
    CRC32C crc = begin(group, index, term, kind, timeMillis);
    crc.update(in.slice(in.position(), payloadBytes));
    if (term < 0 || (int) crc.getValue() != checksum) {
      throw new DataCorruptionException(group + ": entry " + index + " is damaged");
    }
    EntryId id = new EntryId(term, index);
    Entry.Kind entryKind = Entry.Kind.ofCode(kind);
    if (!withPayload && entryKind != Entry.Kind.MEMBERSHIP) {
      in.position(end);
      return new Entry(id, entryKind, Bytes.EMPTY, timeMillis);
    }
    byte[] payload = new byte[payloadBytes];
    in.get(payload);
    return new Entry(id, entryKind, Bytes.wrap(payload), timeMillis);
  }

  /** Returns the checksum of all fields except the payload, which the caller must add. */
  private static CRC32C begin(GroupId group, long index, long term, int kind, long timeMillis) {
    CRC32C crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(4 * Long.BYTES + 1)
            .putLong(group.value())
            .putLong(index)
            .putLong(term)
            .put((byte) kind)
            .putLong(timeMillis)
            .flip());
    return crc;
  }
}
