package io.balsa.kv.state;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.AuthTable;
import io.balsa.kv.state.history.Compactor;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HashKv;
import io.balsa.kv.state.history.HistoryReader;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.history.StateHash;
import io.balsa.kv.state.history.StatePublisher;
import io.balsa.kv.state.range.RangeCache;
import io.balsa.kv.state.rows.AlarmTable;
import io.balsa.kv.state.rows.Alarms;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.BatchOverlay;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.LimitTable;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.kv.state.rows.UndoLog;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The replicated key-value state machine: MVCC keys, leases, alarms, users and roles.
 *
 * <p>Only the apply thread may call the methods of {@link DurableStateMachine}, except {@link #flush}. All other
 * methods may be called on any thread. They read the applied state and throw
 * {@link io.balsa.raft.model.NodeStoppedException} after {@link #close}. A {@link StorageException} means that the
 * store has failed and the node must stop.
 */
public final class KvStateMachine implements DurableStateMachine<KvResult>, AutoCloseable {
  private final OrderedStore store;
  private final StatePublisher publisher;
  private final Compactor compactor;
  private final StateSpace space;
  private final ApplyHooks hooks;
  private final EventSource events;
  private final LeaseView leases;
  private final StateHashTrail stateHashes;

  /** Held by the apply thread while the store may contain more than the published state. */
  private final Object unpublishedWrite = new Object();

  /** Replaced by the apply thread when a snapshot is restored or a write has failed. */
  private VersionCache versionCache;

  private final KvStateConfig config;

  /** Replaced by the apply thread when a snapshot is restored. */
  private RangeCache rangeCache;

  /** Replaced by the apply thread when a snapshot is restored. */
  private UndoLog undoLog;

  private final List<ApplyListener> listeners = new CopyOnWriteArrayList<>();

  /** The alarms of the published state. Written by the apply thread. */
  private volatile Alarms alarms = Alarms.NONE;

  /** The row that names this cluster's log in the archive. Written by the apply thread. */
  private volatile TimelineRow timeline = TimelineRow.getDefaultInstance();

  /** The rate limits and prefix quotas. Written by the apply thread. */
  private volatile LimitTable limits = LimitTable.EMPTY;

  private final OperationCounts operations = new OperationCounts();
  private final KeyTotal keyTotal;

  private KvStateMachine(
      OrderedStore store, StatePublisher publisher, KvStateConfig config, ApplyHooks hooks) {
    this.store = store;
    this.publisher = publisher;
    this.config = config;
    this.hooks = hooks;
    this.stateHashes = new StateHashTrail(config.limits().stateHashes());
    this.keyTotal = new KeyTotal(publisher, unpublishedWrite);
    this.events = new HistoryReader(publisher);
    this.leases = new LeaseView(publisher, () -> alarms);
    publishStored(this::requireHeap);
    this.compactor = new Compactor(store, publisher, config.compaction());
    this.space = new StateSpace(store, publisher, compactor);
  }

  /**
   * Opens the state in a directory. Creates the directory if it doesn't exist.
   *
   * @throws StorageException if the directory is unusable, damaged, or in use
   */
  public static KvStateMachine open(Path dir, KvStateConfig config) {
    return on(config.openStore(dir), config);
  }

  /**
   * Opens the state in a store that is already open, and takes ownership of the store.
   *
   * @throws StorageException if another version of Balsa wrote the rows in a format that this version can't read
   */
  public static KvStateMachine on(OrderedStore store, KvStateConfig config) {
    return on(store, config, ApplyHooks.unmeasured(config.limits().responseBytes()));
  }

  /** Like {@link #on(OrderedStore, KvStateConfig)}, but for the state of a running member. */
  public static KvStateMachine on(OrderedStore store, KvStateConfig config, ApplyHooks hooks) {
    StatePublisher publisher = new StatePublisher();
    try {
      return new KvStateMachine(store, publisher, config, hooks);
    } catch (RuntimeException e) {
      // Close the publisher first, because its snapshot keeps the store open.
      publisher.close();
      store.close();
      throw e;
    }
  }

  private void publishStored(Consumer<OrderedReader> check) {
    try (StoreSnapshot rows = store.snapshot()) {
      // Decoding this row refuses a state of a newer version. That comes first, because its other
      // rows could look damaged.
      var _ = AppliedStateRow.decode(rows.get(Tables.STATE));
    }
    undoLog = UndoLog.open(store, config.limits().stepBytes());
    StoreSnapshot snapshot = store.snapshot();
    try {
      check.accept(snapshot);
      alarms = AlarmTable.all(snapshot);
      timeline = TimelineTable.load(snapshot);
      limits = LimitTable.load(snapshot);
      AppliedStateRow state = AppliedStateRow.decode(snapshot.get(Tables.STATE));
      stateHashes.reset(state.applied().index(), state.hash());
      rangeCache = new RangeCache(config.rangeCacheBytes(), config.segmentKeys(), state.revision());
      versionCache = config.limits().newVersionCache();

      publish(snapshot, state, AuthTable.load(snapshot));
    } catch (RuntimeException e) {
      snapshot.close();
      throw e;
    }
  }

  private void requireHeap(OrderedReader rows) {
    hooks.heap().requireRoomFor(LeaseTable.count(rows), AuthTable.heapBytes(rows));
  }

  private void publish(StoreSnapshot snapshot, AppliedStateRow state, AuthState auth) {
    publisher.publish(new PublishedState(snapshot, state, auth, versionCache, rangeCache));
  }

  /** Adds a listener for all commands applied from now on. Listeners are notified in the order of their addition. */
  public void addListener(ApplyListener listener) {
    listeners.add(listener);
  }

  /** A future that fails when a read detects damaged rows. The member must then stop. Never completes otherwise. */
  public CompletableFuture<Void> damaged() {
    return store.damaged();
  }

  public ReadView view() {
    PublishedState now = publisher.retain();
    return new ReadView(now, now.reader());
  }

  /**
   * Like {@link #view}, but for reads of single keys on threads that must not wait for the disk. Such a read throws a
   * {@link io.balsa.kv.state.store.DiskReadException} if its key isn't in memory.
   */
  public ReadView memoryView() {
    PublishedState now = publisher.retain();
    return new ReadView(now, now.memoryReader());
  }

  /** Returns the newest state for reading its rows. The caller must close its snapshot. */
  public PublishedState retain() {
    return publisher.retain();
  }

  public EventSource events() {
    return events;
  }

  public LeaseView leases() {
    return leases;
  }

  /** The active alarms. This method is cheap enough to be called for every write. */
  public Alarms alarms() {
    return alarms;
  }

  /** The rate limits and quotas. This method is cheap enough for every call. */
  public LimitTable limits() {
    return limits;
  }

  /** The position in the followed cluster; empty unless this is a standby cluster. */
  public Optional<StandbyPosition> standby() {
    return publisher.read(now -> AlarmTable.standby(now.snapshot()));
  }

  /** The counters of the operations on keys since this member's start. */
  public OperationCounts operations() {
    return operations;
  }

  /** Returns the number of current keys. Only the first call after a start or a restore scans them, on the executor. */
  public CompletableFuture<Long> keyTotal(Executor scanner) {
    return keyTotal.get(scanner);
  }

  public StateHashTrail stateHashes() {
    return stateHashes;
  }

  /** The row that names this state's latest log in the backup archive; see {@link TimelineTable}. Never blocks or fails. */
  public TimelineRow timeline() {
    return timeline;
  }

  /** The log position, revisions and hash of the newest state. */
  public AppliedStateRow applied() {
    return publisher.state();
  }

  public AuthState auth() {
    return publisher.auth();
  }

  public StateSpace space() {
    return space;
  }

  /** Shrinks the range cache by this size, until the next call or restore. Called by the apply thread, or before it starts. */
  public void lendCacheMemory(long totalBytes) {
    rangeCache.lend(totalBytes);
  }

  public CacheSizes cacheSizes() {
    return publisher.read(now ->
        new CacheSizes(
            store.cacheBytes(), now.versionCache().valueBytes(), now.rangeCache().bytes()));
  }

  /**
   * Returns the checksum of all keys and values up to a revision; 0 means the current one. Slow: reads all history.
   *
   * @throws io.balsa.kv.api.KvException for a future or compacted revision
   */
  public HashKv hashKv(long revision) {
    return publisher.read(now -> StateHash.of(now, revision));
  }

  /**
   * Returns the checksum at a compacted revision, as it was before the compaction. Empty unless the revision is one of
   * the last ten that were compacted since the start. Each call enables these checksums for the next ten compactions,
   * which then scan the complete history.
   */
  public Optional<HashKv> hashBeforeCompaction(long revision) {
    return compactor.hashAt(revision);
  }

  /** Returns a checksum of every row, including history that other members may have removed. Slow. */
  public int hashOfRows() {
    return publisher.read(now -> StateHash.ofRows(now.snapshot()));
  }

  /**
   * Returns a future that completes when the history before a compacted revision is removed. If a compaction step
   * fails, the future fails with the cause, and the step is retried. If the state machine is closed first, the future
   * fails with {@link io.balsa.raft.model.NodeStoppedException}. The future completes within {@link #compactStep}, so
   * callbacks must not block.
   */
  public CompletableFuture<Void> compactionDone(long revision) {
    return compactor.whenRemoved(revision);
  }

  /** Removes a batch of history and returns whether more remains. See {@link BackgroundCompaction}. */
  public boolean compactStep() {
    return compactor.step();
  }

  /** Reads arbitrary rows of the published state. */
  <T> T readRows(BiFunction<OrderedReader, AppliedStateRow, T> reader) {
    return publisher.read(now -> reader.apply(now.snapshot(), now.state()));
  }

  KvStateConfig config() {
    return config;
  }

  @Override
  public int version() {
    return StoreVersion.supported();
  }

  /**
   * Returns 0 for commands of the first store version, so that they needn't wait until a new cluster has learned its members'
   * versions.
   */
  @Override
  public int requiredVersion(Bytes command) {
    int version = CommandCodec.version(command);
    return version > StoreVersion.FIRST ? version : 0;
  }

  @Override
  public EntryId lastApplied() {
    return publisher.state().applied();
  }

  @Override
  public KvResult apply(EntryId id, Bytes command) {
    return applyAll(List.of(Entry.command(id, command)), id).get(0);
  }

  /**
   * Applies the commands in batches. Each batch is written in steps of bounded size, and becomes visible as a whole.
   *
   * @throws StorageException.Retryable if the disk is full. The commands without a result haven't been applied
   */
  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<KvResult> results) {
    hooks.applies().onApplying(commands);
    long start = hooks.nanoClock().getAsLong();
    applyInBatches(commands, through, results::add, results::progress);
    hooks.applies().onApplied(commands, through, hooks.nanoClock().getAsLong() - start);
  }

  public List<KvResult> applyAll(List<Entry> commands, EntryId through) {
    List<KvResult> results = new ArrayList<>(commands.size());
    applyInBatches(commands, through, results::add, () -> {});
    return results;
  }

  private void applyInBatches(
      List<Entry> commands, EntryId through, Consumer<KvResult> results, Runnable onProgress) {
    undoLog.recover(onProgress);
    ResultMemory memory = hooks.responseMemory().get();
    List<Entry> remaining = commands;
    do {
      List<Entry> next = remaining;
      CommandBatch batch;
      synchronized (unpublishedWrite) {
        batch = publisher.read(now -> applyBatch(now, next, through, memory, onProgress));
        publish(store.snapshot(), batch.newState(), batch.auth());
        keyTotal.add(batch.addedKeys());
        limits = batch.newLimits().orElse(limits);
      }
      stateHashes.add(batch.entry().index(), batch.hash());
      Failpoints.at(KvFailpoint.STATE_AFTER_PUBLISH);
      notifyListeners(batch);
      // Set after the notifications, which restart the TTLs of leases when a standby is promoted.
      alarms = batch.alarms();
      batch.newTimeline().ifPresent(row -> timeline = row);
      batch.results().forEach(results);
      remaining = next.subList(batch.results().size(), next.size());
      undoLog.recover(onProgress);
    } while (!remaining.isEmpty());
  }

  /** Applies commands to the published state until the batch is full, and writes the changes to the store. */
  private CommandBatch applyBatch(
      PublishedState now,
      List<Entry> commands,
      EntryId through,
      ResultMemory memory,
      Runnable onProgress) {
    BatchWriter writer = new BatchWriter(store, undoLog, now, hooks, onProgress);
    try (BatchOverlay rows =
        new BatchOverlay(now.snapshot(), versionCache, config.limits().stepBytes(), writer)) {
      CommandBatch batch = new CommandBatch(rows, now, alarms, memory, config.limits());
      int applied = 0;
      while (applied < commands.size() && !batch.isFull()) {
        batch.apply(commands.get(applied++));
        stateHashes.add(batch.entry().index(), batch.hash());
      }
      StoreWrites lastStep = batch.finish(applied == commands.size() ? through : batch.entry());
      writer.commit(lastStep, batch.newState().revision());
      return batch;
    } catch (StorageException.Retryable e) {
      // Discard the cache, because it already contains the versions of the failed batch.
      versionCache = config.limits().newVersionCache();
      throw e;
    }
  }

  private void notifyListeners(CommandBatch batch) {
    operations.add(batch.operations());
    batch.notifications().forEach(listeners::forEach);
    if (batch.hasRestartedLeases()) {
      try (StoreSnapshot rows = publisher.retain().snapshot()) {
        LeaseTable.all(rows)
            .forEach(lease -> listeners.forEach(listener -> listener.onLeaseGranted(lease, true)));
      }
    }
    if (batch.hasChangedKeys()) {
      long revision = batch.newState().revision();
      listeners.forEach(listener -> listener.onApplied(batch.revisions(), revision));
    }
    if (batch.newLimits().isPresent()) {
      listeners.forEach(ApplyListener::onLimitsChanged);
    }
  }

  @Override
  public EntryId flush() {
    // The last applied entry is read before the flush, because entries that are applied during the
    // flush may not be durable when the flush completes.
    EntryId applied = lastApplied();
    Failpoints.at(KvFailpoint.STATE_BEFORE_FLUSH);
    store.flush();
    Failpoints.at(KvFailpoint.STATE_AFTER_FLUSH);
    return applied;
  }

  @Override
  public Snapshot capture() {
    return store.capture();
  }

  /**
   * Replaces the state with a snapshot. Open views continue to show the old state.
   *
   * @throws IOException if the snapshot is damaged; the old state is unchanged
   */
  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    compactor.runExclusively(() -> {
      synchronized (unpublishedWrite) {
        try {
          store.restore(snapshot, rows -> validate(rows, meta));
        } catch (UnsupportedFormatException e) {
          throw StoreVersion.withWayAcross(e);
        }
        publishStored(validated -> {});
        keyTotal.reset();
      }
    });
    listeners.forEach(ApplyListener::onRestored);
  }

  /**
   * Validates a received state. Returns a write that sets the state's last applied entry to the snapshot's last entry;
   * any entries between them contain no commands.
   */
  private StoreWrites validate(OrderedReader rows, SnapshotMeta meta) {
    AppliedStateRow state = AppliedStateRow.decode(rows.get(Tables.STATE));
    if (state.applied().index() > meta.index()) {
      throw new StorageException(
          "the snapshot ends at entry "
              + meta.last()
              + ", but its state already contains entry "
              + state.applied());
    }
    requireHeap(rows);
    StoreWrites correction = new StoreWrites();
    if (!state.applied().equals(meta.last())) {
      correction.put(Tables.STATE, state.withApplied(meta.last()).encode());
    }
    return correction;
  }

  /**
   * Stops background compaction and closes the store, after waiting a short time for open views. Changes that weren't
   * flushed may be replayed from the Raft log at the next start. Must be called after the last call of
   * {@link #applyAll} has returned.
   */
  @Override
  public void close() {
    keyTotal.close();
    compactor.close();
    publisher.close();
    store.close();
  }
}
