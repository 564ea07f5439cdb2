package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import io.balsa.raft.storage.rocksdb.database.Tombstones;
import io.balsa.raft.storage.rocksdb.log.RocksFailures;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WBWIRocksIterator;
import org.rocksdb.WriteBatchWithIndex;

/** Reads a database, and collects the changes for its next atomic write. Not thread-safe. */
final class Rows implements Batch, AutoCloseable {
  /*
   *   0 | key        a row of the application
   *   1 | number     a row of the sessions
   *   2              the term and the index of the last applied entry, and the WriteDigest
   *
   * Every file contains the last row. If it came first, files of ascending keys would overlap all older files.
   */
  private static final byte APPLICATION = 0;
  static final byte SESSIONS = 1;
  static final byte APPLIED = 2;

  /** The length of the last row; see {@link StateFormat}. */
  static final int APPLIED_BYTES = 32;

  /** A memtable's overhead per row. */
  private static final int ROW_BYTES = 32;

  private final StateDatabase database;
  private final ReadOptions options = new ReadOptions();
  private final WriteBatchWithIndex changes = new WriteBatchWithIndex(true);
  private org.rocksdb.@Nullable Snapshot snapshot;
  private @Nullable Entry entry;
  private @Nullable WriteDigest digest;
  private long bytes;
  private Thread thread = Thread.currentThread();
  private Runnable checkOpen = () -> {};

  /**
   * Whether the current command has set a save point. It does so only at its first write, because a rollback takes time in
   * proportion to the whole batch.
   */
  private boolean hasSavePoint;

  private interface NativeCall {
    void run() throws RocksDBException;
  }

  /** Takes ownership of the caller's reference to the database. */
  Rows(StateDatabase database) {
    this.database = database;
  }

  void moveToCurrentThread() {
    thread = Thread.currentThread();
  }

  /** Hides later writes of other threads. Runs the check before each access, so that a long read can be ended. */
  void freeze(Runnable check) {
    checkOpen = check;
    snapshot = database.db().getSnapshot();
    options.setSnapshot(snapshot);
  }

  /**
   * Returns the key with its table's prefix, after checking that this object is open and used on its own thread. Every access to
   * a row begins here, so that no call reaches a native object that is freed or in use.
   */
  private byte[] key(byte table, Bytes key) {
    if (!changes.isOwningHandle() || !thread.equals(Thread.currentThread())) {
      throw new IllegalStateException(
          "a View or Batch is valid only in the call that receives it, and on its thread");
    }
    checkOpen.run();
    byte[] row = new byte[1 + key.size()];
    row[0] = table;
    key.copyTo(row, 1);
    return row;
  }

  @Override
  public Optional<Bytes> get(Bytes key) {
    return get(APPLICATION, key);
  }

  Optional<Bytes> get(byte table, Bytes key) {
    try {
      return Optional.ofNullable(changes.getFromBatchAndDB(database.db(), options, key(table, key)))
          .map(Bytes::wrap);
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  @Override
  public NavigableMap<Bytes, Bytes> scan(Bytes prefix, Bytes fromKey, int rowsMax) {
    NavigableMap<Bytes, Bytes> found = new TreeMap<>();
    byte[] first = key(APPLICATION, fromKey.compareTo(prefix) > 0 ? fromKey : prefix);
    byte[] limit = prefixEnd(key(APPLICATION, prefix));
    long skippedBefore = Tombstones.skippedByThread(database);
    try (Slice end = new Slice(limit);
        ReadOptions bounded = new ReadOptions(options).setIterateUpperBound(end);
        RocksIterator rows =
            changes.newIteratorWithBase(
                database.column(0), database.db().newIterator(bounded), bounded)) {
      rows.seek(first);
      for (; rows.isValid() && found.size() < rowsMax; rows.next()) {
        found.put(Bytes.wrap(rows.key()).slice(1), Bytes.wrap(rows.value()));
      }
      run(rows::status);
      long skipped = Tombstones.skippedByThread(database) - skippedBefore;
      if (skipped > 0) {
        database.onScanned(
            new RowRange(first, rows.isValid() ? rows.key() : limit), found.size(), skipped);
      }
    }
    return found;
  }

  /** Returns the lowest key after all keys with this prefix, whose first byte is a table. */
  private static byte[] prefixEnd(byte[] prefix) {
    int last = prefix.length - 1;
    while (prefix[last] == (byte) 0xff) {
      last--;
    }
    prefix[last]++;
    return Arrays.copyOf(prefix, last + 1);
  }

  @Override
  public void put(Bytes key, Bytes value) {
    set(APPLICATION, key, value.toByteArray());
    digest().onWrite(key, value);
  }

  @Override
  public void delete(Bytes key) {
    set(APPLICATION, key, null);
    digest().onWrite(key, null);
  }

  /** @param value null to delete the row */
  void set(byte table, Bytes key, byte @Nullable [] value) {
    byte[] row = key(table, key);
    if (entry != null && !hasSavePoint) {
      changes.setSavePoint();
      hasSavePoint = true;
    }
    bytes += ROW_BYTES + row.length + (value == null ? 0 : value.length);
    run(value == null ? () -> changes.delete(row) : () -> changes.put(row, value));
  }

  @Override
  public Entry entry() {
    if (entry == null) {
      throw new IllegalStateException("only a command has an entry");
    }
    return entry;
  }

  /** Runs a command, and reverts its writes if it throws an exception. */
  <R> R apply(Entry command, BiFunction<Batch, Bytes, R> function) {
    entry = command;
    hasSavePoint = false;
    try {
      R result = function.apply(this, command.payload());
      digest().endCommand();
      return result;
    } catch (RuntimeException e) {
      if (hasSavePoint && changes.isOwningHandle()) {
        run(changes::rollbackToSavePoint);
        digest().discardCommand();
      }
      throw e;
    } finally {
      entry = null;
    }
  }

  /** Visits each key of the application that has an unwritten change, once. */
  void forEachChangedKey(Consumer<Bytes> visitor) {
    Bytes previous = Bytes.EMPTY;
    try (WBWIRocksIterator changed = changes.newIterator()) {
      for (changed.seekToFirst(); changed.isValid(); changed.next()) {
        ByteBuffer buffer = changed.entry().getKey().data();
        byte[] key = new byte[buffer.remaining()];
        buffer.get(key);
        if (key[0] == APPLICATION && !previous.equals(Bytes.wrap(key))) {
          previous = Bytes.wrap(key);
          visitor.accept(previous.slice(1));
        }
      }
    }
  }

  WriteDigest digest() {
    if (digest == null) {
      digest =
          get(APPLIED, Bytes.EMPTY)
              .map(row -> new WriteDigest(row.getLong(16), row.getLong(24)))
              .orElseGet(() -> new WriteDigest(0, 0));
    }
    return digest;
  }

  EntryId lastApplied() {
    return get(APPLIED, Bytes.EMPTY)
        .map(id -> new EntryId(id.getLong(0), id.getLong(8)))
        .orElse(EntryId.ZERO);
  }

  /** Writes all changes together with the last applied entry. Returns about how many bytes the memtable has grown. */
  long write(EntryId last) {
    ByteBuffer row = ByteBuffer.allocate(APPLIED_BYTES).putLong(last.term()).putLong(last.index());
    set(APPLIED, Bytes.EMPTY, digest().writeTo(row).array());
    database.write(changes);
    return bytes;
  }

  private void run(NativeCall call) {
    try {
      call.run();
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  private StorageException failure(RocksDBException e) {
    return RocksFailures.of("can't access " + database.path(), e);
  }

  @Override
  public void close() {
    changes.close();
    options.close();
    if (snapshot != null) {
      database.db().releaseSnapshot(snapshot);
    }
    database.release();
  }
}
