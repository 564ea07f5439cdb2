package io.balsa.raft.transport.netty.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;

/**
 * Encodes a {@code WireAppendRequest} without protobuf's generated code, which allocates several objects per entry. The
 * encoded bytes are identical to those of the generated code. Not thread-safe.
 */
final class AppendEncoder {
  // The tags of the fields: field number and wire type.
  static final int TERM = 1 << 3;
  static final int PREV = (2 << 3) | 2;
  static final int ENTRIES = (3 << 3) | 2;
  static final int LEADER_COMMIT = 4 << 3;

  // Fields of an entry. A WireEntryId has the first two.
  static final int ENTRY_TERM = 1 << 3;
  static final int ENTRY_INDEX = 2 << 3;
  static final int ENTRY_KIND = 3 << 3;
  static final int ENTRY_PAYLOAD = (4 << 3) | 2;
  static final int ENTRY_TIME = 5 << 3;

  /** Payloads above this size aren't copied, but inserted between slices of the encoded array. */
  private static final int COPIED_BYTES_MAX = 4096;

  private final byte[] copied;
  private int size;

  /** The finished part of the message. The bytes from {@code copied[cutAt]} on will follow it. */
  private ByteString before = ByteString.EMPTY;

  private int cutAt;

  private AppendEncoder(int copiedBytes) {
    copied = new byte[copiedBytes];
  }

  static ByteString encode(AppendRequest m) {
    return new AppendEncoder(copiedBytes(m)).write(m);
  }

  private ByteString write(AppendRequest m) {
    number(TERM, m.term());
    varint(PREV);
    varint(sizeOf(m.prev()));
    id(m.prev());
    for (Entry entry : m.entries()) {
      varint(ENTRIES);
      varint(sizeOf(entry));
      id(entry.id());
      number(ENTRY_KIND, entry.kind().code());
      payload(entry.payload());
      number(ENTRY_TIME, entry.timeMillis());
    }
    number(LEADER_COMMIT, m.leaderCommit());
    cut();
    return before;
  }

  private void id(EntryId id) {
    number(ENTRY_TERM, id.term());
    number(ENTRY_INDEX, id.index());
  }

  private void payload(Bytes payload) {
    if (payload.isEmpty()) {
      return;
    }
    varint(ENTRY_PAYLOAD);
    varint(payload.size());
    if (isCopied(payload)) {
      payload.copyTo(copied, size);
      size += payload.size();
    } else {
      cut();
      before = before.concat(PayloadBytes.toWire(payload));
    }
  }

  private void cut() {
    before = before.concat(UnsafeByteOperations.unsafeWrap(copied, cutAt, size - cutAt));
    cutAt = size;
  }

  /** Writes a varint field. Protobuf omits fields that are 0. */
  private void number(int tag, long value) {
    if (value != 0) {
      varint(tag);
      varint(value);
    }
  }

  private void varint(long value) {
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      copied[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    copied[size++] = (byte) rest;
  }

  // ---- Sizes

  private static int copiedBytes(AppendRequest m) {
    int bytes = sizeOf(m.term()) + withLength(sizeOf(m.prev())) + sizeOf(m.leaderCommit());
    for (Entry entry : m.entries()) {
      bytes += withLength(sizeOf(entry));
      bytes -= isCopied(entry.payload()) ? 0 : entry.payload().size();
    }
    return bytes;
  }

  private static boolean isCopied(Bytes payload) {
    return payload.size() <= COPIED_BYTES_MAX;
  }

  private static int sizeOf(Entry entry) {
    int payload = entry.payload().size();
    return sizeOf(entry.id())
        + sizeOf(entry.kind().code())
        + sizeOf(entry.timeMillis())
        + (payload == 0 ? 0 : withLength(payload));
  }

  private static int sizeOf(EntryId id) {
    return sizeOf(id.term()) + sizeOf(id.index());
  }

  private static int sizeOf(long number) {
    return number == 0 ? 0 : 1 + CodedOutputStream.computeUInt64SizeNoTag(number);
  }

  private static int withLength(int bytes) {
    return 1 + CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes;
  }
}
