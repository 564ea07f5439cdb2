package io.balsa.kv.state;

import io.balsa.kv.model.Stamp;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.AuthTable;
import io.balsa.kv.state.mvcc.MvccWriter;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.AlarmTable;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.kv.state.rows.RemovedHistoryRow;
import io.balsa.kv.state.rows.RemovedTimes;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.model.EntryId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Creates a state directory from the data of another store. The state is incomplete until {@link #finish} returns. Not
 * thread-safe. All methods throw {@link io.balsa.raft.model.StorageException} if a write fails.
 */
public final class StateImporter implements AutoCloseable {
  /** Events aren't kept in memory, because there are no watchers. */
  private static final long EVENT_BYTES_MAX = -1;

  /** The size at which a batch is written. Small batches die young, and cost the garbage collector little. */
  private static final long BATCH_BYTES = 512 << 10;

  private final OrderedStore store;
  private final StoreSnapshot empty;

  /** The imported rows. The checksum of their effects is the same for every import of the same data. */
  private final BatchOverlay rows;

  private long writtenBytes;
  private int version = StoreVersion.FIRST;
  private Optional<EntryId> continued = Optional.empty();

  private StateImporter(OrderedStore store, VersionCache versions) {
    this.store = store;
    this.empty = store.snapshot();
    this.rows = new BatchOverlay(empty, versions, BATCH_BYTES, this::writeStep);
  }

  /** Creates an empty state in a directory that doesn't contain one yet. */
  public static StateImporter create(Path dir, KvStateConfig config) {
    return new StateImporter(config.openStore(dir), config.limits().newVersionCache());
  }

  /**
   * Sets the applied entry and the alarms, for a member of etcd that continues its cluster's log. The members import at different
   * entries, so their state hashes start at 0 instead of covering the imported rows.
   */
  public void continueAfter(EntryId applied, List<Alarm> alarms) {
    continued = Optional.of(applied);
    alarms.forEach(alarm -> AlarmTable.store(rows, alarm));
  }

  /** Makes the cluster jump to a higher revision at its first start. */
  public void awaitNewHistory(PendingHistory mark) {
    rows.put(Tables.STANDBY, mark.toRow().toByteArray());
  }

  /** Sets the {@link StoreVersion} of the state. The default is the first one. */
  public void setVersion(int storeVersion) {
    version = storeVersion;
  }

  public void addLease(LeaseRecord lease) {
    rows.effects().add(Effect.LEASE, lease.id(), lease.grantedTtlSeconds());
    LeaseTable.store(rows, lease);
  }

  /** Sets the encoded row that names the cluster's log in its backup archive. */
  public void setTimeline(byte[] row) {
    rows.put(Tables.TIMELINE, row);
  }

  /** Sets the encoded row of the rate limits and quotas. */
  public void setLimits(byte[] row) {
    rows.put(Tables.LIMITS, row);
  }

  /** Sets the users and roles. */
  public void setAuth(AuthState auth) {
    rows.effects().add(Effect.AUTH, auth.revision(), auth.enabled() ? 1 : 0);
    AuthTable.store(rows, AuthState.INITIAL, auth);
  }

  /**
   * Adds an event. The events must be added in ascending order of their positions.
   *
   * @param event not used after this method has returned
   */
  public void addEvent(HistoryPosition position, boolean isDelete, KeyValue event) {
    MvccWriter writer =
        new MvccWriter(
            rows,
            position.revision() - 1,
            AppliedStateRow.NEVER_COMPACTED,
            EVENT_BYTES_MAX,
            Stamp.NONE);
    writer.replay(position.sub(), isDelete, event, !isDelete && event.getVersion() == 1);
    writtenBytes += writer.writtenBytes();
  }

  /**
   * Writes the collected rows and returns a new snapshot. Needs no undo log, because an interrupted import starts again with an
   * empty state.
   */
  private StoreSnapshot writeStep(StoreWrites step, long revision) {
    store.write(step);
    return store.snapshot();
  }

  /**
   * Completes the state and makes it durable.
   *
   * @param revision the current revision
   * @param compacted the compacted revision; -1 if there was no compaction
   * @param removedBefore the revision before which compacted history has been removed; -1 for none
   */
  public void finish(long revision, long compacted, long removedBefore) {
    long hash = continued.isPresent() ? 0 : rows.effects().value();
    AppliedStateRow state =
        new AppliedStateRow(
            version, continued.orElse(EntryId.ZERO), revision, compacted, hash, writtenBytes);
    rows.put(Tables.STATE, state.encode());
    if (removedBefore >= 0) {
      rows.put(
          Tables.HISTORY_REMOVED,
          new RemovedHistoryRow(removedBefore, 0, 0, new RemovedTimes()).encode());
    }
    store.write(rows.writes());
    store.flush();
  }

  @Override
  public void close() {
    try {
      rows.close();
      empty.close();
    } finally {
      store.close();
    }
  }
}
