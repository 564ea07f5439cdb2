package io.balsa.kv.state.rows;

import io.balsa.kv.model.StoreVersion;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.UnsupportedFormatException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The log position and the revisions that the state has reached. The row is part of the same atomic write as the
 * changes that it describes, so after a crash, the row always matches the rest of the state.
 *
 * <pre>
 * +-------------+----------+-----------+--------------+---------------+----------+-------------+
 * | version (4) | term (8) | index (8) | revision (8) | compacted (8) | hash (8) | written (8) |
 * +-------------+----------+-----------+--------------+---------------+----------+-------------+
 * </pre>
 *
 * @param version the {@link StoreVersion} of the state, which determines the formats of new rows and the definition of the hash
 * @param applied the last applied entry
 * @param revision the revision of the newest change. Invariant: never decreases, even when all history is removed
 * @param compacted the oldest readable revision; -1 before the first compaction. Invariant: never above
 *     {@code revision}
 * @param hash a hash of the {@linkplain EffectChecksum effects} of all commands, in order; equal on all members that
 *     applied the same commands
 * @param writtenBytes the total size of all events that were ever added to the history; see {@link EventRow#rowBytes}
 */
public record AppliedStateRow(
    int version, EntryId applied, long revision, long compacted, long hash, long writtenBytes) {
  /** The compacted revision before the first compaction, as in etcd. */
  public static final long NEVER_COMPACTED = -1;

  static final AppliedStateRow INITIAL =
      new AppliedStateRow(StoreVersion.FIRST, EntryId.ZERO, 1, NEVER_COMPACTED, 0, 0);

  private static final int BYTES = 52;

  public byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(BYTES).putInt(version);
    out.putLong(applied.term()).putLong(applied.index()).putLong(revision).putLong(compacted);
    out.putLong(hash).putLong(writtenBytes);
    return out.array();
  }

  /**
   * Decodes the row. Returns the initial state if the row is missing.
   *
   * @throws UnsupportedFormatException if the state is too new for this build
   */
  public static AppliedStateRow decode(byte @Nullable [] row) {
    if (row == null) {
      return INITIAL;
    }
    ByteBuffer in = ByteBuffer.wrap(row);
    int version = in.getInt();
    if (version > StoreVersion.supported()) {
      throw StoreVersion.tooNew("the state", version);
    }
    EntryId applied = new EntryId(in.getLong(), in.getLong());
    return new AppliedStateRow(
        version, applied, in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }

  public AppliedStateRow withApplied(EntryId entry) {
    return new AppliedStateRow(version, entry, revision, compacted, hash, writtenBytes);
  }
}
