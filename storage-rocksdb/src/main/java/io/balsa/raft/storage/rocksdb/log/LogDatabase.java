package io.balsa.raft.storage.rocksdb.log;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.storage.rocksdb.database.NativeLibrary;
import io.balsa.raft.storage.rocksdb.database.TableFormat;
import java.nio.file.Path;
import java.util.Properties;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An open database with its native handles and settings. Thread-safe, except for {@link #close}. */
final class LogDatabase implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LogDatabase.class);

  private static final int INFO_LOG_FILES_MAX = 4;
  private static final long INFO_LOG_BYTES_MAX = 1024 * 1024;
  private static final int BLOCK_BYTES = 16 * 1024;

  /** The size of RocksDB's block cache. It is small, because the host's entry cache contains the recent entries. */
  private static final long BLOCK_CACHE_BYTES = 8 << 20;

  private final Cache cache;
  private final Options options;
  private final RocksDB db;
  private final WriteOptions synced = new WriteOptions().setSync(true);
  private final ReadOptions reading = new ReadOptions().setVerifyChecksums(true);

  private LogDatabase(Cache cache, Options options, RocksDB db) {
    this.cache = cache;
    this.options = options;
    this.db = db;
  }

  /** @throws StorageException if the database is in use, missing or damaged */
  static LogDatabase open(Path directory, long memtableBytes, boolean create) {
    NativeLibrary.load();
    UnreadableRecords.refuse(directory);
    try {
      // Succeeds only if the write-ahead log is completely intact.
      return open(directory, memtableBytes, create, WALRecoveryMode.AbsoluteConsistency);
    } catch (RocksDBException e) {
      if (e.getStatus() == null || e.getStatus().getCode() != Status.Code.Corruption) {
        throw refused(directory, e);
      }
      return openWithTornTail(directory, memtableBytes, create, e);
    }
  }

  RocksDB db() {
    return db;
  }

  WriteOptions synced() {
    return synced;
  }

  ReadOptions reading() {
    return reading;
  }

  /** Returns the number of the oldest write-ahead log file that a start would replay. */
  long oldestNeededWal() {
    try {
      return db.getLongProperty("rocksdb.min-log-number-to-keep");
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't inspect the log in " + db.getName(), e);
    }
  }

  /** Moves all rows from the write-ahead log into table files. */
  void flush() {
    try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
      db.flush(waiting);
    } catch (RocksDBException e) {
      throw RocksFailures.of("can't flush the log in " + db.getName(), e);
    }
  }

  @Override
  public void close() {
    try {
      db.closeE();
    } catch (RocksDBException e) {
      throw new StorageException("the log didn't close cleanly: " + e.getMessage(), e);
    } finally {
      synced.close();
      reading.close();
      options.close();
      cache.close();
    }
  }

  /**
   * Opens a database whose only damage is a torn write at the end of the log. Truncates the torn write and logs a
   * warning.
   */
  private static LogDatabase openWithTornTail(
      Path directory, long memtableBytes, boolean create, RocksDBException complaint) {
    String cut = WalTail.check(directory);
    try {
      LogDatabase database =
          open(directory, memtableBytes, create, WALRecoveryMode.TolerateCorruptedTailRecords);
      log.warn(
          "The write-ahead log in {} ended with an incomplete write; truncated {}. This is normal"
              + " after a power failure. After a clean stop, it means that data was lost. ({})",
          directory,
          cut,
          complaint.getMessage());
      return database;
    } catch (RocksDBException e) {
      throw refused(directory, e);
    }
  }

  private static LogDatabase open(
      Path directory, long memtableBytes, boolean create, WALRecoveryMode mode)
      throws RocksDBException {
    Cache cache = new LRUCache(BLOCK_CACHE_BYTES);
    Options options =
        options(memtableBytes, cache).setCreateIfMissing(create).setWalRecoveryMode(mode);
    try {
      return new LogDatabase(cache, options, RocksDB.open(options, directory.toString()));
    } catch (RocksDBException e) {
      options.close();
      cache.close();
      throw e;
    }
  }

  /** Returns options with all available consistency checks. */
  private static Options verifying() {
    // Detects WAL files that are missing or truncated. The Java API has no setter for this option.
    Properties unlisted = new Properties();
    unlisted.setProperty("track_and_verify_wals_in_manifest", "true");
    try (DBOptions database = DBOptions.getDBOptionsFromProps(unlisted);
        ColumnFamilyOptions family = new ColumnFamilyOptions()) {
      return new Options(database, family).setParanoidChecks(true);
    }
  }

  private static Options options(long memtableBytes, Cache cache) {
    return verifying()
        .setMaxBgErrorResumeCount(0) // never continue after an I/O error
        .setRecycleLogFileNum(0) // old records in a recycled file could be mistaken for new ones
        .setUseFsync(false) // fdatasync also persists the file size
        .setWriteBufferSize(memtableBytes)
        .setMaxWriteBufferNumber(3)
        .setTargetFileSizeBase(memtableBytes)
        .setMaxBytesForLevelBase(4 * memtableBytes)
        .setCompressionType(CompressionType.NO_COMPRESSION) // entries are short-lived
        .setMaxBackgroundJobs(2)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setKeepLogFileNum(INFO_LOG_FILES_MAX)
        .setMaxLogFileSize(INFO_LOG_BYTES_MAX)
        .setStatsDumpPeriodSec(0)
        .setTableFormatConfig(TableFormat.pinned().setBlockCache(cache).setBlockSize(BLOCK_BYTES));
  }

  private static StorageException refused(Path directory, RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    if (message.contains(directory.resolve("LOCK") + ":")) {
      return new StorageException("the log in " + directory + " is already in use", e);
    }
    return RocksFailures.of("can't open the log in " + directory, e);
  }
}
