package io.balsa.kv.state.mvcc;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.Stamp;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.admin.KeyChange;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreCursor;
import java.util.ArrayList;
import java.util.List;

/** Lists the changes of one key without reading the history of other keys. Stateless. */
public final class KeyChanges {
  /** The sub-revision that sorts last, because the index orders sub-revisions as unsigned numbers. */
  private static final int HIGHEST_SUB_REVISION = 0xffff_ffff;

  private KeyChanges() {}

  /**
   * Returns the latest changes before a revision, newest first, as far as they aren't compacted.
   *
   * @param before 0 for the latest changes
   */
  public static List<KeyChange> before(long before, ByteString key, int limit, MvccReader reader) {
    List<KeyChange> changes = new ArrayList<>();
    long revision = before > 0 ? Math.min(before - 1, reader.revision()) : reader.revision();
    while (changes.size() < limit && revision > 0 && revision >= reader.compacted()) {
      KeyChange change = lastUntil(revision, key, reader);
      if (change.getRevision() == 0) {
        break;
      }
      Stamp stamp = RevisionStamps.of(change.getRevision(), reader);
      changes.add(change.toBuilder().setUnixMs(stamp.timeMillis()).setUser(stamp.user()).build());
      revision = change.getRevision() - 1;
    }
    return changes;
  }

  /** Returns the change that determined the key's state at a revision; the default instance if there was none. */
  private static KeyChange lastUntil(long revision, ByteString key, MvccReader reader) {
    try (VersionCursor cursor = reader.at(revision, key, ByteString.EMPTY)) {
      if (cursor.next()) {
        KeyValue kv = cursor.read();
        return KeyChange.newBuilder()
            .setRevision(kv.getModRevision())
            .setVersion(kv.getVersion())
            .setLease(kv.getLease())
            .setValueSize(kv.getValue().size())
            .build();
      }
    }
    return lastDeletion(revision, key, reader);
  }

  /**
   * Finds the deletion after which the key didn't exist at a revision. The index contains the last version of each
   * generation, so the first index row from the revision on belongs to this deletion.
   */
  private static KeyChange lastDeletion(long revision, ByteString key, MvccReader reader) {
    byte[] from = Tables.index(key, revision, HIGHEST_SUB_REVISION);
    byte[] to = Tables.index(key, ByteString.EMPTY).toKey();
    try (StoreCursor rows = reader.rows().cursor(from, to, Direction.UP)) {
      return rows.next()
          ? KeyChange.newBuilder()
              .setRevision(Tables.indexRevision(rows.key()))
              .setDeleted(true)
              .build()
          : KeyChange.getDefaultInstance();
    }
  }
}
