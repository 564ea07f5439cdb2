package io.balsa.kv.state.store;

import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.storage.rocksdb.database.RowRange;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An ordered key-value store on the heap or on disk. Any thread may call {@link #snapshot} and {@link #write}. Writes
 * are atomic and become durable in the order in which they are made, so after a crash, the store contains a prefix of
 * the writes.
 *
 * <p>If a call fails with a {@link io.balsa.raft.model.StorageException}, the node must stop. After {@link #close},
 * every call throws {@link io.balsa.raft.model.NodeStoppedException}; snapshots that are still retained stay readable.
 */
public interface OrderedStore extends AutoCloseable {

  /** A future that fails when rows turn out to be damaged or lost. It never completes otherwise. */
  default CompletableFuture<Void> damaged() {
    return new CompletableFuture<>();
  }

  /** Fails {@link #damaged} if another program has deleted a file or replaced the directory. May block. */
  default void checkFiles() {}

  /** Starts to load the files into the page cache, as far as memory is available. */
  default void preload() {}

  StoreSnapshot snapshot();

  /** Writes atomically. New snapshots contain the writes immediately; the next {@link #flush} makes them durable. */
  void write(StoreWrites writes);

  /** Makes all completed writes durable. */
  void flush();

  /** Captures the current rows for transfer to another member. Must be called by one thread at a time. */
  Snapshot capture();

  /**
   * Durably replaces all rows with those of a captured snapshot, or leaves them unchanged on failure. Retained
   * snapshots continue to show the old rows.
   *
   * @param validator checks the new rows before they replace the old ones
   * @throws IOException if the stream is truncated or damaged; the old rows are unchanged
   */
  void restore(DataInputStream snapshot, RestoreValidator validator) throws IOException;

  /** Frees the disk space of the deleted rows in these ranges that no open snapshot needs. Blocks, while reads and writes continue. */
  void reclaim(List<RowRange> ranges);

  /** Returns the ranges whose tombstones cost more than a {@link #reclaim}, which the caller should then start. May block. */
  default List<RowRange> takeTombstoneRanges() {
    return List.of();
  }

  /** The size of the files and memtables in bytes; never 0. */
  long sizeBytes();

  /** The uncompressed size of the append-only table's values, including deleted ones that aren't reclaimed yet. May block. */
  long appendOnlyBytes();

  /** Estimates the space that the rows of these ranges, outside the append-only table, would take in files without long values. May block. */
  default long keyBytes(List<RowRange> ranges) {
    return 0;
  }

  /** The memory that cached parts of files occupy, in bytes. */
  long cacheBytes();

  @Override
  void close();

  /** Validates the rows of a received snapshot. */
  interface RestoreValidator {
    /** Throws an exception to reject the rows, or returns corrections to apply before the rows become active. */
    StoreWrites validate(OrderedReader rows);
  }
}
