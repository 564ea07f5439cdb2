package io.balsa.kv.state;

import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.rows.WritableRows;
import io.balsa.kv.state.store.AppendOnlyFiles;
import io.balsa.kv.state.store.BulkWrites;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The rows of an import. Collects them in batches, each of which becomes a database file. A batch is written while the
 * next one is built. Supports lookups, but no cursors and no lookups in the history: an event depends only on the newest
 * version of its key. Not thread-safe.
 */
final class ImportedRows implements WritableRows, AutoCloseable {
  private final RocksStore store;
  private final AppendOnlyFiles historyFiles;
  private final int batchBytes;

  /** Runs three tasks at most: they write a batch, write history, and finish the previous file of history. */
  private final Executor writers;

  private final CRC32C crc = new CRC32C();

  private BulkWrites batch;

  /** The previous batch, until {@link #writingBatch} is completed. */
  private BulkWrites previousBatch;

  private Future<?> writingBatch = CompletableFuture.completedFuture(null);

  /** The rows without the current and the previous batch. */
  private StoreSnapshot written;

  private ImportedHistory history = new ImportedHistory();

  /** The previous events, until {@link #writingHistory} is completed. */
  private ImportedHistory previousHistory = new ImportedHistory();

  private Future<?> writingHistory = CompletableFuture.completedFuture(null);

  /** @param batchBytes the size of a batch, without the history */
  ImportedRows(RocksStore store, int batchBytes, RaftRuntime runtime) {
    this.writers = runtime.pool("kv-import", 3);
    this.store = store;
    this.historyFiles = store.appendOnlyFiles(writers);
    this.batchBytes = batchBytes;
    int capacity = batchBytes + batchBytes / 8;
    this.batch = new BulkWrites(capacity);
    this.previousBatch = new BulkWrites(capacity);
    this.written = store.snapshot();
  }

  @Override
  public void put(byte[] key, byte[] value) {
    batch.put(key, value);
    addToChecksum(key, value);
  }

  @Override
  public void delete(byte[] key) {
    batch.delete(key);
    crc.update(key);
  }

  private void addToChecksum(byte[] key, byte[] value) {
    crc.update(key);
    crc.update(value);
  }

  @Override
  public void putEvent(HistoryPosition position, EventRow event) {
    history.add(position, event, crc);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    if (batch.contains(key)) {
      return batch.get(key);
    }
    return previousBatch.contains(key) ? previousBatch.get(key) : written.get(key);
  }

  @Override
  public StoreCursor cursor(byte[] fromKey, byte[] toKey, Direction direction) {
    throw new UnsupportedOperationException("an import reads single rows only");
  }

  /** Disabled, because a lookup in the current batch is as fast. */
  @Override
  public VersionCache versionCache() {
    return VersionCache.DISABLED;
  }

  /** The checksum of all rows so far. It is the same for every import of the same data. */
  long checksum() {
    return crc.getValue();
  }

  /** Starts to write the rows if there are enough of them. */
  void writeFullBatches() {
    if (history.isFull()) {
      writeHistory();
    }
    if (batch.bytes() >= batchBytes) {
      writeBatch();
    }
  }

  private void writeHistory() {
    await(writingHistory);
    ImportedHistory events = history;
    history = previousHistory;
    previousHistory = events;
    writingHistory = CompletableFuture.runAsync(() -> events.moveTo(historyFiles), writers);
  }

  private void writeBatch() {
    await(writingBatch);
    written.close();
    written = store.snapshot();
    BulkWrites full = batch;
    batch = previousBatch;
    batch.clear();
    previousBatch = full;
    writingBatch = CompletableFuture.runAsync(() -> store.writeFile(full), writers);
  }

  private static void await(Future<?> writing) {
    try {
      Object unused = writing.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StorageException("interrupted while writing the state", e);
    } catch (ExecutionException e) {
      throw new StorageException("can't write the state: " + e.getCause(), e);
    }
  }

  /** Waits until all complete batches are written. */
  void awaitWrites() {
    await(writingHistory);
    await(writingBatch);
  }

  /** Writes the remaining rows and makes all rows durable. */
  void finish() {
    writeHistory();
    writeBatch();
    await(writingHistory);
    await(writingBatch);
    historyFiles.finish();
  }

  @Override
  public void close() {

    try {
      await(writingHistory);
      await(writingBatch);
    } finally {
      written.close();
      historyFiles.close();
    }
  }
}
