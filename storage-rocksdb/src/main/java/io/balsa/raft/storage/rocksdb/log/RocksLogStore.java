package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileGuard;
import io.balsa.raft.file.format.IdentityFile;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.PrivateFiles;
import io.balsa.raft.storage.rocksdb.log.KeyLayout.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.slf4j.LoggerFactory;

/**
 * A log store on RocksDB. All groups of a host share one database, and one fsync persists the batches of all groups.
 *
 * <p>{@link LogStore} defines which threads may call which methods. After a failed write, the store refuses every call
 * except {@link #close}, because the state on disk is unknown and a repeated fsync could succeed without writing
 * anything (trap D4).
 */
public final class RocksLogStore implements LogStore {
  /**
   * The size of a memtable. Up to three memtables are in memory. Entries that are compacted before their memtable is flushed
   * reach no table file.
   */
  static final long MEMTABLE_BYTES = 16 << 20;

  private final LogDatabase database;
  private final RocksDB db;
  private final Map<GroupId, GroupIndex> logs = new ConcurrentHashMap<>();
  private final AtomicLong syncs = new AtomicLong();

  /** The reason why the store refuses calls, such as a failure or {@link #close}; empty if the store is usable. */
  private volatile String refusal = "";

  private final WriteMark mark;
  private final Path path;
  private final IdentityFile identityFile;
  private final LiveFiles liveFiles;

  /** Detects that another program has deleted or changed RocksDB's write-ahead log. Guarded by {@code this}. */
  private final WalGuard wal;

  private RocksLogStore(LogDatabase database, WriteMark mark) {
    this.database = database;
    this.db = database.db();
    this.mark = mark;
    this.path = Path.of(db.getName());
    this.identityFile = new IdentityFile(Disk.ofSystem(), path);
    this.liveFiles = new LiveFiles(db);
    this.wal = new WalGuard(path, database::oldestNeededWal);
  }

  /**
   * Opens a store, or creates it if the directory is empty.
   *
   * @throws StorageException if the directory is in use, damaged or incomplete, was written by another version, or
   *     contains files that don't belong to a log
   */
  public static RocksLogStore at(Path directory) {
    return at(directory, MEMTABLE_BYTES);
  }

  static RocksLogStore at(Path path, long memtableBytes) {
    Disk disk = Disk.ofSystem(); // RocksDB always uses the real file system
    LogDirectory directory = new LogDirectory(disk, path);
    try {
      PrivateFiles.restrict(path);
    } catch (IOException e) {
      throw new StorageException("can't open the log: " + e.getMessage(), e);
    }
    boolean create = directory.isNew();
    new WalLinks(disk, path).restore();
    LogDatabase database = LogDatabase.open(path, memtableBytes, create);
    try {
      WriteMark mark = WriteMark.in(disk, path);
      try {
        mark.check(database.db().getLatestSequenceNumber());
        RocksLogStore store = new RocksLogStore(database, mark);
        if (create) {
          store.writeFormat();
          directory.created();
        }
        store.checkFormat();
        return store;
      } catch (RuntimeException e) {
        mark.close();
        throw e;
      }
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }

  @Override
  public Optional<Bytes> readIdentity() {
    checkUsable();
    return identityFile.read();
  }

  @Override
  public void writeIdentity(Bytes identity) {
    checkUsable();
    identityFile.write(identity);
  }

  @Override
  public SortedMap<GroupId, HardState> groups() {
    checkUsable();
    SortedMap<GroupId, HardState> states = new TreeMap<>();
    try (RocksIterator rocks = db.newIterator(database.reading())) {
      rocks.seekToFirst();
      while (rocks.isValid() && KeyLayout.hasGroup(rocks.key())) {
        GroupId group = new GroupId(KeyLayout.groupOf(rocks.key()));
        byte[] key = KeyLayout.key(group, Kind.HARD_STATE);
        byte[] value = db.get(database.reading(), key);
        states.put(group, value == null ? HardState.INITIAL : RowCodec.decodeHardState(key, value));
        rocks.seek(KeyLayout.keyAfter(group));
      }
      rocks.status();
      return states;
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't list the groups", e);
    }
  }

  @Override
  public RestoredState open(GroupId group) {
    checkUsable();
    try (WriteBatch batch = new WriteBatch()) {
      LogRecovery recovery = new LogRecovery(db, database.reading(), group);
      long incarnation = recovery.incarnation() + 1;
      RestoredState restored = recovery.restore(incarnation);
      Failpoints.at(RocksFailpoint.ROCKS_LOG_AT_OPEN);
      byte[] key = KeyLayout.key(group, Kind.INCARNATION);
      batch.put(key, RowCodec.encodeNumber(key, incarnation));
      write(batch);
      logs.put(group, recovery.outline(restored));
      return restored;
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't recover " + group, e);
    }
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    checkUsable();
    Invariant.check(!batches.isEmpty(), "nothing to persist");
    Set<GroupIndex> touched = new LinkedHashSet<>();
    List<Lock> held = new ArrayList<>();
    try (WriteBatch writes = new WriteBatch()) {
      LogWriteBatch target = new LogWriteBatch(writes);
      for (PersistBatch batch : batches) {
        GroupIndex log = log(batch.group());
        touched.add(log);
        if (LogWriteBatch.shrinks(log, batch)) {
          hold(log.lock().writeLock(), held);
        }
        target.persist(log, batch);
      }
      Failpoints.at(RocksFailpoint.ROCKS_LOG_BEFORE_WRITE);
      write(writes);
      Failpoints.at(RocksFailpoint.ROCKS_LOG_AFTER_WRITE);
      touched.forEach(GroupIndex::publish);
    } catch (RocksDBException | RuntimeException e) {
      throw failed(e);
    } finally {
      held.forEach(Lock::unlock);
    }
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    checkUsable();
    GroupIndex log = log(group);
    Lock lock = log.lock().readLock();
    lock.lock();
    try {
      GroupIndex.Bounds bounds = log.bounds();
      long endIndex = Math.min(toIndex, bounds.endIndex());
      return fromIndex < bounds.firstIndex() || fromIndex >= endIndex
          ? List.of()
          : readPresent(group, fromIndex, endIndex, bytesMax);
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't read " + group + " from " + fromIndex + " on", e);
    } finally {
      lock.unlock();
    }
  }

  /*
   * A crash at any point is safe, because the new base and the removal of earlier entries are one atomic batch. The new
   * base is synced before RocksDB deletes whole files, because that deletion is durable immediately. Without the sync,
   * a power failure could restore the old base without its entries. The SPI doesn't require this sync, but one fsync
   * per thousands of entries is cheap.
   *
   * If a dropped file contains tombstones, entries in other files can reappear. These entries lie at or before the
   * base, where they are never read. The next compaction removes them again, because its DeleteRange starts at index 0.
   */
  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    checkUsable();
    GroupIndex log = log(group);
    if (base.index() <= log.base().index()) {
      return; // already compacted
    }
    Invariant.check(
        base.index() <= log.lastIndex() && log.termAt(base.index()) == base.last().term(),
        "%s: the base %s isn't in the log, which ends at %d",
        group,
        base.last(),
        log.lastIndex());
    Failpoints.at(RocksFailpoint.ROCKS_LOG_BEFORE_COMPACT);
    Lock lock = log.lock().writeLock();
    lock.lock();
    try (WriteBatch writes = new WriteBatch()) {
      new LogWriteBatch(writes).compact(log, base);
      write(writes);
      log.publish();
    } catch (RocksDBException | RuntimeException e) {
      throw failed(e);
    } finally {
      lock.unlock();
    }
    dropFiles(group, base.index());
  }

  @Override
  public synchronized void checkFiles() {
    checkUsable();
    try {
      liveFiles.check();
      identityFile.checkExists();
      FileGuard.checkExists(Disk.ofSystem(), path.resolve("store"));
      if (!wal.isUnchanged()) {
        replaceLostWal();
      }
    } catch (StorageException e) {
      throw failed(e);
    }
  }

  /**
   * Flushes the memtables after another program has deleted or changed the write-ahead log. They contain all its rows, so the
   * node can continue.
   */
  private void replaceLostWal() {
    liveFiles.check(); // Never writes into a directory that was replaced.
    database.flush();
    wal.followNewest();
    LoggerFactory.getLogger(RocksLogStore.class)
        .warn(
            "another program has deleted or changed RocksDB's *.log file in {}. Its data was saved again from memory",
            path);
  }

  /** Closes the database, even after a failure. Idempotent. */
  @Override
  public void close() {
    if (refusal.equals("closed")) {
      return;
    }
    boolean sound = refusal.isEmpty();
    refusal = "closed";
    try (mark;
        database) {
      if (sound) {
        mark.keep();
        emptyWal();
      }
    }
  }

  /**
   * Flushes the memtables, so that no data is left in a {@code *.log} file, which a cleanup job could delete while the node is
   * stopped.
   */
  private synchronized void emptyWal() {
    liveFiles.check();
    database.flush();
    wal.followNewest();
  }

  /** Returns the number of synced writes since the store was opened, for benchmarks. */
  long syncs() {
    return syncs.get();
  }

  private List<Entry> readPresent(GroupId group, long fromIndex, long endIndex, long bytesMax)
      throws RocksDBException {
    List<Entry> found = new ArrayList<>();
    long bytes = 0;
    try (RocksIterator rocks = db.newIterator(database.reading())) {
      rocks.seek(KeyLayout.key(group, Kind.ENTRY, fromIndex));
      for (long index = fromIndex; index < endIndex; index++, rocks.next()) {
        Entry entry = current(rocks, group, index);
        bytes += entry.sizeBytes();
        if (bytes > bytesMax && !found.isEmpty()) {
          break;
        }
        found.add(entry);
      }
    }
    return found;
  }

  private static Entry current(RocksIterator rocks, GroupId group, long index)
      throws RocksDBException {
    if (!rocks.isValid()) {
      rocks.status(); // throws if the iterator stopped because of damage
    }
    byte[] key = rocks.isValid() ? rocks.key() : new byte[0];
    if (!KeyLayout.belongs(key, group, Kind.ENTRY) || KeyLayout.indexOf(key) != index) {
      throw new DataCorruptionException(group + ": entry " + index + " is missing from the log");
    }
    return EntryCodec.decode(key, rocks.value());
  }

  private void dropFiles(GroupId group, long throughIndex) {
    Failpoints.at(RocksFailpoint.ROCKS_LOG_BEFORE_DROP);
    try {
      List<byte[]> range =
          List.of(
              KeyLayout.key(group, Kind.ENTRY, 0), KeyLayout.key(group, Kind.ENTRY, throughIndex));
      db.deleteFilesInRanges(db.getDefaultColumnFamily(), range, true);
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  /**
   * Writes durably. Synchronized, so that the record of the last acknowledged write ({@link WriteMark}) never includes a write
   * that isn't durable yet.
   */
  private synchronized void write(WriteBatch batch) {
    try {
      db.write(database.synced(), batch);
      if (!wal.hasLastWrite()) {
        replaceLostWal();
      }
      mark.write(db.getLatestSequenceNumber());
    } catch (RocksDBException | StorageException e) {
      throw failed(e);
    }
    syncs.incrementAndGet();
  }

  private void writeFormat() {
    try (WriteBatch batch = new WriteBatch()) {
      byte[] key = KeyLayout.formatKey();
      batch.put(key, RowCodec.encodeNumber(key, LogDirectory.VERSION));
      write(batch);
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  /** Checks that the format file and the format row in the database agree; otherwise, one of them was replaced. */
  private void checkFormat() {
    try {
      byte[] key = KeyLayout.formatKey();
      byte[] value = db.get(key);
      if (value == null || RowCodec.decodeNumber(key, value) != LogDirectory.VERSION) {
        throw new DataCorruptionException("the database in " + db.getName() + " isn't a Balsa log");
      }
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  private GroupIndex log(GroupId group) {
    GroupIndex log = logs.get(group);
    if (log == null) {
      throw new Invariant.Violation(group + " was never opened");
    }
    return log;
  }

  private static void hold(Lock lock, List<Lock> held) {
    lock.lock();
    held.add(lock);
  }

  private void checkUsable() {
    if (!refusal.isEmpty()) {
      throw new StorageException("the log can't be used: " + refusal);
    }
  }

  /** Makes the store refuse further calls, because the in-memory indexes may be ahead of the database. */
  private RuntimeException failed(Exception e) {
    if (refusal.isEmpty()) {
      refusal = "an earlier operation failed: " + e.getMessage();
    }
    if (e instanceof RuntimeException known) {
      return known;
    }
    return e instanceof RocksDBException rocks
        ? RocksFailures.of("the log failed", rocks)
        : new StorageException("the log failed: " + e.getMessage(), e);
  }
}
