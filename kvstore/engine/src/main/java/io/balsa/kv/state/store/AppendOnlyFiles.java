package io.balsa.kv.state.store;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.storage.rocksdb.RocksFailures;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompressionType;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * Fills the append-only table of a new store. The rows are written directly to database files, which saves their way
 * through the memtables. They must be added in ascending order, and are visible once {@link #finish} has returned. Not
 * thread-safe. All methods throw {@link io.balsa.raft.model.StorageException} if a write fails.
 */
public final class AppendOnlyFiles implements AutoCloseable {
  private static final long FILE_BYTES = 64 << 20;

  /** If compression saves little space, only one in this number of files is compressed, to try it again. */
  private static final int COMPRESSION_TRIAL_FILES = 8;

  /** The size of the rows in a file that is only compressed to try it. */
  private static final long TRIAL_BYTES = 4 << 20;

  /** Compression is worthwhile if a file has at most this fraction of the size of its rows. */
  private static final double COMPRESSED_FRACTION_MAX = 0.9;

  /** The disk starts to write after this number of bytes instead of at the end of a file. */
  private static final long BYTES_PER_SYNC = 4 << 20;

  private final RocksDatabase database;
  private final EnvOptions environment = new EnvOptions().setBytesPerSync(BYTES_PER_SYNC);
  private final Options options;
  private final List<String> files = new ArrayList<>();

  /** Flushes complete files. */
  private final Executor finisher;

  /** Writes the last file; null between two files. */
  private @Nullable SstFileWriter writer;

  /** The size of the previous file. Completed when the file is on disk. The next one is written at the same time. */
  private CompletableFuture<Long> finishing = CompletableFuture.completedFuture(0L);

  /** The size of the rows in the last file. */
  private long rowBytes;

  /** Whether the last file is small and compressed, to find out whether compression is worthwhile. */
  private boolean isTrial;

  /** Whether compression was worthwhile in the last trial. */
  private boolean isCompressible;

  /** Takes ownership of the caller's reference to the database. */
  AppendOnlyFiles(RocksDatabase database, Executor finisher) {
    this.finisher = finisher;
    this.database = database;
    this.options = database.appendOnlyFileOptions();
  }

  /** @param key a direct buffer, like {@code value}. Both are read completely */
  public void add(ByteBuffer key, ByteBuffer value) {
    try {
      if (writer == null) {
        writer = startFile();
      }
      rowBytes += key.remaining() + value.remaining();
      writer.put(key, value);
      if (rowBytes >= (isTrial ? TRIAL_BYTES : FILE_BYTES)) {
        endFile(writer);
      }
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  private SstFileWriter startFile() throws RocksDBException {
    String file = database.path().resolve("imported-" + files.size()).toString();
    isTrial = files.size() % COMPRESSION_TRIAL_FILES == 0;
    options.setCompressionType(
        isTrial || isCompressible
            ? CompressionType.LZ4_COMPRESSION
            : CompressionType.NO_COMPRESSION);
    SstFileWriter started = new SstFileWriter(environment, options);
    try {
      started.open(file);
    } catch (RocksDBException e) {
      started.close();
      throw e;
    }
    files.add(file);
    rowBytes = 0;
    return started;
  }

  private void endFile(SstFileWriter file) {
    long unused = awaitPreviousFile();
    writer = null;
    finishing = CompletableFuture.supplyAsync(() -> finish(file), finisher);
    if (isTrial) {
      isCompressible = awaitPreviousFile() <= COMPRESSED_FRACTION_MAX * rowBytes;
    }
  }

  /** Flushes a file to disk and returns its size. */
  private long finish(SstFileWriter file) {
    try (file) {
      file.finish();
      return file.fileSize();
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  private long awaitPreviousFile() {
    try {
      return finishing.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException failure
          ? failure
          : new StorageException("can't write to " + database.path() + ": " + e.getCause(), e);
    }
  }

  private RuntimeException failure(RocksDBException e) {
    return RocksFailures.of("can't write to " + database.path(), e);
  }

  /** Adds the files to the database. No rows can be added afterwards. */
  public void finish() {
    try {
      if (writer != null) {
        endFile(writer);
      }
      long unused = awaitPreviousFile();
      if (!files.isEmpty()) {
        database.ingest(files);
      }
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  @Override
  public void close() {
    try {
      long unused = awaitPreviousFile();
    } finally {

      if (writer != null) {
        writer.close();
      }
      options.close();
      environment.close();
      database.release();
    }
  }
}
