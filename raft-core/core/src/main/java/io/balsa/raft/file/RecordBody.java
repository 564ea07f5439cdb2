package io.balsa.raft.file;

import io.balsa.raft.file.format.MetaLayout;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** The format of record bodies: a type, a group, and fields that depend on the type. */
final class RecordBody {
  // The flags of a batch, which tell which of its optional fields follow.
  private static final int HAS_HARD_STATE = 1;
  private static final int HAS_RESET = 2;

  enum Type {
    /** Written when a group is opened. Contains the group's new incarnation. */
    OPENED,
    /** A persisted batch: the hard state, the new base if the log was reset, and the entries. */
    BATCH,
    /** Written when a group's log is compacted. Contains the new base of the log. */
    COMPACTED,
    /** The state of a group without its entries, at the head of a segment. */
    GROUP_STATE,
    /** The last record of a segment. The log continues in the next segment. */
    SEALED,
    /** Copies of entries from an old segment. Unlike a batch, it doesn't remove the entries after them. */
    RELOCATED;

    private static final Type[] ALL = values();

    static Optional<Type> of(int code) {
      return 0 <= code && code < ALL.length ? Optional.of(ALL[code]) : Optional.empty();
    }
  }

  /** The size of the type and the group. */
  static final int GROUP_BYTES = 1 + Long.BYTES;

  private static final int FIXED_BYTES = 64;

  private RecordBody() {}

  // ---- Upper bounds for the sizes of bodies

  static long sizeOf(PersistBatch batch) {
    long bytes = sizeOf(batch.entries()) + sizeOf(batch.hardState().orElse(HardState.INITIAL));
    if (batch.resetTo().isPresent()) {
      bytes += sizeOf(batch.resetTo().get());
    }
    return bytes;
  }

  static long sizeOf(List<Entry> entries) {
    long bytes = FIXED_BYTES;
    for (Entry entry : entries) {
      bytes += EntryLayout.sizeOf(entry);
    }
    return bytes;
  }

  static long sizeOf(HardState hardState) {
    return FIXED_BYTES + (long) hardState.votedFor().map(NodeId::value).orElse("").length();
  }

  static long sizeOf(SnapshotMeta meta) {
    return FIXED_BYTES
        + (long) meta.lineage().size()
        + meta.membership().membership().encode().size();
  }

  static long sizeOfGroupState(GroupIndex group) {
    return FIXED_BYTES + sizeOf(group.hardState()) + sizeOf(group.base());
  }

  // ---- Writing

  static void begin(ByteBuffer out, Type type, GroupId group) {
    out.put((byte) type.ordinal()).putLong(group.value());
  }

  static void write(ByteBuffer out, HardState hardState) {
    out.putLong(hardState.term());
    Bytes votedFor = Bytes.utf8(hardState.votedFor().map(NodeId::value).orElse(""));
    out.put((byte) votedFor.size());
    votedFor.writeTo(out);
    MetaLayout.writeId(out, hardState.lostThrough());
    MetaLayout.writeId(out, hardState.commitHint());
  }

  static void write(ByteBuffer out, SnapshotMeta meta) {
    MetaLayout.writeHead(out, meta);
    Bytes membership = meta.membership().membership().encode();
    out.putInt(membership.size());
    membership.writeTo(out);
  }

  /** Writes all fields of a batch except the entries. The flags tell which optional fields are present. */
  static void writeBatchHead(ByteBuffer out, PersistBatch batch) {
    begin(out, Type.BATCH, batch.group());
    int flags =
        (batch.hardState().isPresent() ? HAS_HARD_STATE : 0)
            | (batch.resetTo().isPresent() ? HAS_RESET : 0);
    out.put((byte) flags);
    batch.hardState().ifPresent(hardState -> write(out, hardState));
    batch.resetTo().ifPresent(meta -> write(out, meta));
  }

  static void writeGroupState(ByteBuffer out, GroupIndex group) {
    begin(out, Type.GROUP_STATE, group.group());
    out.putLong(group.incarnation());
    write(out, group.hardState());
    write(out, group.base());
    out.putLong(group.lastIndex());
  }

  // ---- Reading, after the checksum was verified

  /** Moves from the start of a body to its first entry, or to its end. Returns the number of entries. */
  static int skipToEntries(ByteBuffer in) {
    Type type = Type.of(in.get()).orElseThrow();
    in.position(GROUP_BYTES);
    if (type == Type.BATCH) {
      readBatchHead(in, hardState -> {}, base -> {});
    } else if (type != Type.RELOCATED) {
      in.position(in.limit());
      return 0;
    }
    int count = in.getInt();
    in.position(in.position() + Long.BYTES);
    return count;
  }

  /** Reads the optional fields that follow a batch's type and group. */
  static void readBatchHead(
      ByteBuffer in, Consumer<HardState> onHardState, Consumer<SnapshotMeta> onReset) {
    int flags = in.get();
    if ((flags & HAS_HARD_STATE) != 0) {
      onHardState.accept(readHardState(in));
    }
    if ((flags & HAS_RESET) != 0) {
      onReset.accept(readMeta(in));
    }
  }

  static HardState readHardState(ByteBuffer in) {
    long term = in.getLong();
    String votedFor = text(in, in.get());
    return new HardState(
        term,
        votedFor.isEmpty() ? Optional.empty() : Optional.of(NodeId.of(votedFor)),
        MetaLayout.readId(in),
        MetaLayout.readId(in));
  }

  static SnapshotMeta readMeta(ByteBuffer in) {
    return MetaLayout.read(in, ByteBuffer::getInt);
  }

  private static String text(ByteBuffer in, int size) {
    byte[] text = new byte[size];
    in.get(text);
    return new String(text, StandardCharsets.UTF_8);
  }
}
