package io.balsa.kv.state;

import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.AuthTable;
import io.balsa.kv.state.history.Compactor;
import io.balsa.kv.state.mvcc.MvccWriter;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.spi.RaftRuntime;
import java.nio.file.Path;

/**
 * Creates a state directory from the data of another store. The state is incomplete until {@link #finish} returns. Not
 * thread-safe. All methods throw {@link io.balsa.raft.model.StorageException} if a write fails.
 */
public final class StateImporter implements AutoCloseable {
  /** Events aren't kept in memory, because there are no watchers. */
  private static final long EVENT_BYTES_MAX = -1;

  /** The maximum size of a batch, which becomes a file. */
  private static final long BATCH_BYTES_MAX = 16 << 20;

  private final RocksStore store;
  private final ImportedRows rows;

  private StateImporter(RocksStore store, int batchBytes, RaftRuntime runtime) {
    this.store = store;
    this.rows = new ImportedRows(store, batchBytes, runtime);
  }

  /** Creates an empty state in a directory that doesn't contain one yet. */
  public static StateImporter create(RaftRuntime runtime, Path dir, KvStateConfig config) {
    int batchBytes = (int) Math.min(BATCH_BYTES_MAX, config.memtableBytes());
    return new StateImporter(RocksStore.open(dir, config.storeSettings()), batchBytes, runtime);
  }

  public void addLease(LeaseRecord lease) {
    LeaseTable.store(rows, lease);
    rows.writeFullBatches();
  }

  /** Sets the users and roles. */
  public void setAuth(AuthState auth) {
    AuthTable.store(rows, AuthState.INITIAL, auth);
    rows.writeFullBatches();
  }

  /**
   * Adds an event. The events must be added in ascending order of their positions.
   *
   * @param event not used after this method has returned
   */
  public void addEvent(HistoryPosition position, boolean isDelete, KeyValue event) {
    new MvccWriter(rows, position.revision() - 1, -1, EVENT_BYTES_MAX)
        .replay(position.sub(), isDelete, event);
    rows.writeFullBatches();
  }

  /** Waits until other threads have written all complete batches, so that the import uses only one processor. */
  public void awaitWrites() {
    rows.awaitWrites();
  }

  /**
   * Completes the state and makes it durable.
   *
   * @param revision the current revision
   * @param compacted the compacted revision; -1 if there was no compaction
   * @param removedBefore the revision before which compacted history has been removed; -1 for none
   */
  public void finish(long revision, long compacted, long removedBefore) {
    AppliedStateRow state = new AppliedStateRow(EntryId.ZERO, revision, compacted, rows.checksum());
    rows.put(Tables.STATE, state.encode());
    if (removedBefore >= 0) {
      rows.put(Tables.HISTORY_REMOVED, Compactor.encode(removedBefore));
    }
    rows.finish();
  }

  @Override
  public void close() {
    try {
      rows.close();
    } finally {
      store.close();
    }
  }
}
