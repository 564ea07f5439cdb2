package io.balsa.kv.state.store;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.storage.rocksdb.RocksFailures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes rows of the append-only table by adding a file of tombstones to the database. In a memtable, the tombstones
 * would share a file with the newest rows. Such a file overlaps all others, so RocksDB would rewrite them all.
 *
 * @param database the caller must hold a reference
 */
record TombstoneFile(RocksDatabase database) {
  private static final Logger LOG = LoggerFactory.getLogger(TombstoneFile.class);

  /** The maximum time for which compactions wait for older snapshots. Enough for all but the longest reads. */
  private static final Duration SNAPSHOT_WAIT_MAX = Duration.ofSeconds(1);

  private static final Duration SNAPSHOT_POLL = Duration.ofMillis(2);

  /**
   * Deletes the rows durably. Open snapshots keep them.
   *
   * <p>The file may trigger a compaction at once. While an older snapshot is open, that compaction would keep the rows
   * together with their tombstones, and no later one would follow. Compactions are therefore suspended until the older
   * snapshots are released.
   *
   * @param keys at least one, in ascending order
   * @throws StorageException.Retryable if the disk is full
   */
  void write(List<byte[]> keys, Runnable renewSnapshots) {
    Path file = database.path().resolve("tombstones");
    try {
      // After a crash, this name may be a second link to a live file, which must not be
      // overwritten.
      Files.deleteIfExists(file);
      create(file, keys);
      try (IngestExternalFileOptions move = new IngestExternalFileOptions().setMoveFiles(true)) {
        allowCompactions(false);
        database
            .db()
            .ingestExternalFile(database.columns().appendOnly(), List.of(file.toString()), move);
        awaitOlderSnapshots(renewSnapshots);
      } finally {
        allowCompactions(true);
      }
    } catch (RocksDBException e) {
      throw RocksFailures.ofRepeatable("can't write to " + database.path(), e);
    } catch (IOException e) {
      throw new StorageException("can't delete " + file + ": " + e, e);
    }
  }

  private void create(Path file, List<byte[]> keys) throws RocksDBException {
    try (EnvOptions environment = new EnvOptions();
        Options options = database.appendOnlyFileOptions();
        SstFileWriter writer = new SstFileWriter(environment, options)) {
      writer.open(file.toString());
      for (byte[] key : keys) {
        writer.delete(key);
      }
      writer.finish();
    }
  }

  private void allowCompactions(boolean isAllowed) {
    try {
      database
          .db()
          .setOptions(
              database.columns().appendOnly(),
              MutableColumnFamilyOptions.builder().setDisableAutoCompactions(!isAllowed).build());
    } catch (RocksDBException e) {
      // RocksDB changes the option before it writes the file with all options, which Balsa never
      // reads.
      LOG.warn("can't save the options of the database in {}", database.path(), e);
    }
  }

  private void awaitOlderSnapshots(Runnable renewSnapshots) throws RocksDBException {
    long sequence = database.db().getLatestSequenceNumber();
    long deadline = System.nanoTime() + SNAPSHOT_WAIT_MAX.toNanos();
    renewSnapshots.run();
    while (hasSnapshotBefore(sequence) && System.nanoTime() - deadline < 0) {
      LockSupport.parkNanos(SNAPSHOT_POLL.toNanos());
      renewSnapshots.run();
    }
  }

  private boolean hasSnapshotBefore(long sequence) throws RocksDBException {
    long oldest = database.db().getLongProperty("rocksdb.oldest-snapshot-sequence");
    return oldest != 0 && oldest < sequence;
  }
}
