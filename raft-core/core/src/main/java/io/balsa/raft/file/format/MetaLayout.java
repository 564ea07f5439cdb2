package io.balsa.raft.file.format;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import java.nio.ByteBuffer;
import java.util.function.ToIntFunction;

/**
 * The format of a {@link SnapshotMeta} in all stores. Its head has five numbers of 8 bytes: the term, index and time of the
 * last entry, and the term and index of the membership. The size of the lineage (2 bytes) and the lineage end it. The
 * membership follows, as in a log entry. Stateless.
 */
public final class MetaLayout {

  private MetaLayout() {}

  public static Bytes encode(SnapshotMeta meta) {
    Bytes membership = meta.membership().membership().encode();
    ByteBuffer out = ByteBuffer.allocate(headBytes(meta) + membership.size());
    writeHead(out, meta);
    membership.writeTo(out);
    return Bytes.wrap(out.array());
  }

  private static int headBytes(SnapshotMeta meta) {
    return 5 * Long.BYTES + Character.BYTES + meta.lineage().size();
  }

  public static void writeHead(ByteBuffer out, SnapshotMeta meta) {
    writeId(out, meta.last());
    out.putLong(meta.timeMillis());
    writeId(out, meta.membership().id());
    out.putChar((char) meta.lineage().size());
    meta.lineage().writeTo(out);
  }

  /** @param membershipBytes determines the size of the membership, once the head is read */
  public static SnapshotMeta read(ByteBuffer in, ToIntFunction<ByteBuffer> membershipBytes) {
    EntryId last = readId(in);
    long timeMillis = in.getLong();
    EntryId membershipId = readId(in);
    byte[] lineage = new byte[in.getChar()];
    in.get(lineage);
    byte[] encoded = new byte[membershipBytes.applyAsInt(in)];
    in.get(encoded);
    Membership membership = Membership.decode(Bytes.wrap(encoded));
    return new SnapshotMeta(
        last, new MembershipEntry(membershipId, membership), timeMillis, Bytes.wrap(lineage));
  }

  public static void writeId(ByteBuffer out, EntryId id) {
    out.putLong(id.term()).putLong(id.index());
  }

  public static EntryId readId(ByteBuffer in) {
    return new EntryId(in.getLong(), in.getLong());
  }
}
