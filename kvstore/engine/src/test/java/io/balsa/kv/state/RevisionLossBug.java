package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionRow;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import java.nio.file.Path;

/**
 * A deliberately broken store that doesn't restore its revision after a restart. It continues from the newest revision of an
 * existing key.
 */
public final class RevisionLossBug {
  private RevisionLossBug() {}

  public static OrderedStore open(Path dir, KvStateConfig config) {
    OrderedStore store = RocksStore.open(dir, config.storeSettings());
    try (StoreSnapshot snapshot = store.snapshot()) {
      AppliedStateRow stored = AppliedStateRow.decode(snapshot.get(Tables.STATE));
      long newest = Math.max(1, newest(snapshot));
      if (newest < stored.revision()) {
        StoreWrites forgotten = new StoreWrites();
        AppliedStateRow row =
            new AppliedStateRow(
                1,
                stored.applied(),
                newest,
                Math.min(stored.compacted(), newest),
                stored.hash(),
                stored.writtenBytes());
        forgotten.put(Tables.STATE, row.encode());
        store.write(forgotten);
      }
    }
    return store;
  }

  /** The highest mod revision of an existing key. Deleted keys don't count. */
  private static long newest(StoreSnapshot snapshot) {
    long newest = 0;
    Tables.Span all = Tables.latest(ByteString.EMPTY, ByteString.copyFrom(new byte[1]));
    try (StoreCursor cursor = snapshot.cursor(all.fromKey(), all.toKey(), Direction.UP)) {
      while (cursor.next()) {
        newest = Math.max(newest, VersionRow.decode(cursor.value()).position().revision());
      }
    }
    return newest;
  }
}
