package io.balsa.kv.state.store;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.storage.rocksdb.database.RefCount;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import io.balsa.raft.testkit.disk.MemoryFileSet;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An ordered store on the heap, for simulations and tests. A flush writes all rows to one file, so a store that is opened
 * again after a crash has lost the later writes. {@link OrderedStoreTest} holds it to RocksDB's behaviour. Thread-safe.
 */
public final class HeapStore implements OrderedStore {
  /** The name of the file with the flushed rows. */
  public static final String FILE = "rows";

  /** Lets a test choose the behaviour that, in RocksDB, depends on sizes, caches and hardware. */
  public interface Faults {
    Faults NONE = new Faults() {};

    /** Whether a write fills the memtable, so that the store flushes on its own. */
    default boolean flushesEarly() {
      return false;
    }

    default boolean missesCache() {
      return false;
    }

    /** Called before each read that could wait for the disk. */
    default void beforeDiskRead() {}

    default @Nullable Prefetcher prefetcher() {
      return null;
    }

    /** Whether a read finds a block with a wrong checksum. */
    default boolean readsDamage() {
      return false;
    }
  }

  /** Opens heap stores on a disk. */
  public record Factory(Disk disk, Faults faults) implements StoreFactory {
    @Override
    public OrderedStore open(Path dir, RocksSettings settings) {
      RowsFile file = new RowsFile(disk, dir);
      return new HeapStore(file.read(), file::write, faults);
    }

    @Override
    public boolean exists(Path dir) {
      return disk.isDirectory(dir);
    }
  }

  private final Consumer<PersistentTree> flushes;
  private final Faults faults;
  private final CompletableFuture<Void> damaged = new CompletableFuture<>();
  private volatile PersistentTree rows;
  private volatile boolean closed;

  // Guarded by this.
  private PersistentTree durable;
  private boolean isDirty;
  private boolean isMemtableFull;

  /** The size of the overwritten and deleted rows since the last {@link #reclaim}. */
  private long garbageBytes;

  /**
   * The size of the values in the history table ('L'), including those that were deleted since it was counted; -1 if it must be
   * counted.
   */
  private long historyBytes = -1;

  /** Creates an empty store without a file. */
  public HeapStore() {
    this(PersistentTree.EMPTY, flushed -> {}, Faults.NONE);
  }

  private HeapStore(PersistentTree rows, Consumer<PersistentTree> flushes, Faults faults) {
    this.rows = rows;
    this.durable = rows;
    this.flushes = flushes;
    this.faults = faults;
  }

  /** Returns the store after a crash, with the rows that were flushed last. */
  public synchronized HeapStore afterCrash() {
    return new HeapStore(durable, flushes, faults);
  }

  @Override
  public CompletableFuture<Void> damaged() {
    return damaged;
  }

  @Override
  public StoreSnapshot snapshot() {
    ensureOpen();
    return new HeapSnapshot(rows);
  }

  /** Like RocksDB, refuses writes while a full memtable can't be flushed. */
  @Override
  public synchronized void write(StoreWrites writes) {
    ensureOpen();
    if (isMemtableFull) {
      flush();
    }
    rows = apply(writes, rows);
    isDirty = true;
    isMemtableFull = faults.flushesEarly();
  }

  private PersistentTree apply(StoreWrites writes, PersistentTree before) {
    PersistentTree after = before;
    for (Map.Entry<byte[], byte[]> row : writes.all().entrySet()) {
      byte[] value = row.getValue();
      after =
          StoreWrites.isDeletion(value)
              ? after.remove(row.getKey())
              : after.put(row.getKey(), value);
      if (historyBytes >= 0 && row.getKey().length > 0 && row.getKey()[0] == 'L') {
        historyBytes += value.length;
      }
      garbageBytes += row.getKey().length + value.length;
    }
    garbageBytes -= after.bytes() - before.bytes();
    return after;
  }

  @Override
  public synchronized void flush() {
    ensureOpen();
    if (isDirty) {
      save(rows);
    }
  }

  private void save(PersistentTree all) {
    flushes.accept(all);
    rows = all;
    durable = all;
    isDirty = false;
    isMemtableFull = false;
  }

  /** Like a checkpoint of RocksDB, flushes the store. */
  private synchronized byte[] checkpoint() {
    flush();
    return RowsFile.encode(rows);
  }

  @Override
  public Snapshot capture() {
    return new MemoryFileSet(checkpoint());
  }

  @Override
  public synchronized void restore(DataInputStream snapshot, RestoreValidator validator)
      throws IOException {
    ensureOpen();
    byte[] file = MemoryFileSet.read(snapshot);
    if (!RowsFile.isIntact(file)) {
      throw new IOException("the snapshot is damaged or truncated");
    }
    PersistentTree incoming = RowsFile.decode(file);
    try (StoreSnapshot received = new HeapSnapshot(incoming)) {
      save(apply(validator.validate(received), incoming));
    }
    garbageBytes = 0;
    historyBytes = -1;
  }

  @Override
  public synchronized void reclaim(List<RowRange> ranges) {
    flush();
    garbageBytes = 0;
    historyBytes = -1;
  }

  @Override
  public synchronized long sizeBytes() {
    ensureOpen();
    return Math.max(1, rows.bytes()) + garbageBytes;
  }

  @Override
  public synchronized long appendOnlyBytes() {
    ensureOpen();
    if (historyBytes < 0) {
      historyBytes = 0;
      try (StoreCursor history =
          rows.cursor(new byte[] {'L'}, new byte[] {'M'}, OrderedReader.Direction.UP)) {
        while (history.next()) {
          historyBytes += history.value().length;
        }
      }
    }
    return historyBytes;
  }

  @Override
  public long cacheBytes() {
    ensureOpen();
    return 0;
  }

  @Override
  public synchronized void close() {
    try {
      if (!closed) {
        flush();
      }
    } catch (StorageException e) {
      // As in RocksDB, the unflushed writes are lost.
    }
    closed = true;
  }

  private void ensureOpen() {
    if (closed) {
      throw new NodeStoppedException("the store is closed");
    }
  }

  /** An immutable tree. The reference count only detects reads after the last release. */
  private final class HeapSnapshot implements StoreSnapshot {
    private final PersistentTree tree;
    private final RefCount refs = new RefCount();
    private volatile boolean released;

    HeapSnapshot(PersistentTree tree) {
      this.tree = tree;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      faults.beforeDiskRead();
      return read().get(key);
    }

    @Override
    public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
      faults.beforeDiskRead();
      return read().cursor(fromKey, toKey, direction);
    }

    @Override
    public OrderedReader inMemory() {
      return new OrderedReader() {
        @Override
        public byte @Nullable [] get(byte[] key) {
          requireCached();
          return read().get(key);
        }

        @Override
        public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
          requireCached();
          return read().cursor(fromKey, toKey, direction);
        }
      };
    }

    @Override
    public @Nullable Prefetcher prefetcher() {
      return faults.prefetcher();
    }

    private void requireCached() {
      if (faults.missesCache()) {
        throw new DiskReadException();
      }
    }

    @Override
    public boolean tryRetain() {
      return refs.tryRetain();
    }

    @Override
    public void close() {
      if (refs.release()) {
        released = true;
      }
    }

    private PersistentTree read() {
      if (released) {
        throw new IllegalStateException("the snapshot is released");
      }
      if (faults.readsDamage()) {
        DataCorruptionException damage =
            new DataCorruptionException("block checksum mismatch in the state");
        damaged.completeExceptionally(damage);
        throw damage;
      }
      return tree;
    }
  }
}
