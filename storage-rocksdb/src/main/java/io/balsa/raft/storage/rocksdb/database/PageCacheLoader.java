package io.balsa.raft.storage.rocksdb.database;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a database's rows into the operating system's page cache before they are read (decision 93). RocksDB alone reads one
 * small block at a time, which uses little of a volume's bandwidth. Thread-safe.
 */
public final class PageCacheLoader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PageCacheLoader.class);

  // The numbers of concurrent readers. They are low, because the Raft log's flushes wait behind the
  // disk reads in flight.
  private static final int FILE_READERS = 2;
  private static final int ROW_READERS = 8;

  /** The largest request that common cloud volumes count as one operation. */
  private static final int READ_BYTES = 256 << 10;

  private final Database database;
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          ROW_READERS,
          ROW_READERS,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          PageCacheLoader::newThread);
  private volatile CompletableFuture<Void> preload = CompletableFuture.completedFuture(null);

  /** The callers of all methods but {@link #close} must hold a reference to the database. */
  public PageCacheLoader(Database database) {
    this.database = database;
    threads.allowCoreThreadTimeOut(true);
  }

  private static Thread newThread(Runnable task) {
    Thread thread = new Thread(task, "balsa-prefetch");
    thread.setDaemon(true);
    return thread;
  }

  /**
   * Starts to read whole table files, within half of the available memory.
   *
   * @param first the column family to begin with. The others follow only if all files fit, because they would evict it
   */
  public void preload(ColumnFamilyHandle first) {
    preload =
        CompletableFuture.supplyAsync(() -> new ConcurrentLinkedQueue<>(trySelect(first)), threads)
            .thenCompose(files ->
                inParallel(Math.min(files.size(), FILE_READERS), reader -> readFiles(files)));
  }

  private List<Path> trySelect(ColumnFamilyHandle first) {
    if (!database.tryRetain()) {
      return List.of();
    }
    try {
      return select(first, AvailableMemory.bytes(Path.of("/")) / 2);
    } catch (IOException | RocksDBException | NumberFormatException e) {
      LOG.warn(
          "can't preload {}, so the first reads may be slow: {}", database.path(), e.toString());
      return List.of();
    } finally {
      database.release();
    }
  }

  /**
   * Selects the table files to preload, up to {@code bytesMax}. Avoids RocksDB's file metadata, which contains two possibly long
   * keys per file. The table properties that it uses instead may cost one read per file.
   */
  List<Path> select(ColumnFamilyHandle first, long bytesMax) throws RocksDBException, IOException {
    Set<Path> selected = new LinkedHashSet<>();
    long left = bytesMax;
    for (String name : database.db().getPropertiesOfAllTables(first).keySet()) {
      Path file = database.path().resolve(Path.of(name).getFileName());
      if (file.toFile().length() <= left) {
        left -= file.toFile().length();
        selected.add(file);
      }
    }
    if (database.property("rocksdb.total-sst-files-size") <= bytesMax) {
      try (Stream<Path> files = Files.list(database.path())) {
        files
            .filter(file -> file.toString().endsWith(".sst"))
            .sorted(Comparator.reverseOrder())
            .forEach(selected::add);
      }
    }
    return List.copyOf(selected);
  }

  private void readFiles(Queue<Path> files) {
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    for (Path file = files.poll(); file != null && !threads.isShutdown(); file = files.poll()) {
      try (FileChannel channel = FileChannel.open(file)) {
        while (!threads.isShutdown() && channel.read(buffer) >= 0) {
          buffer.clear();
        }
      } catch (IOException e) {
        LOG.debug("can't preload {}; a compaction may have deleted it", file, e);
      }
    }
  }

  /** Reads rows in key order and in parallel, and blocks until all have arrived. Does nothing during a preload, which it would slow down. */
  public void load(ColumnFamilyHandle column, List<byte[]> keys) {
    if (preload.isDone()) {
      List<byte[]> sorted = keys.stream().sorted(Arrays::compareUnsigned).toList();
      int rows = sorted.size();
      int readers = Math.min(rows, ROW_READERS);
      inParallel(
              readers,
              i -> readRows(column, sorted.subList(i * rows / readers, (i + 1) * rows / readers)))
          .join();
    }
  }

  private void readRows(ColumnFamilyHandle column, List<byte[]> keys) {
    try (ReadOptions uncached = new ReadOptions().setFillCache(false)) {
      long bytes = 0;
      // Stops early if the rows are much larger than the caller has expected.
      for (int i = 0; i < keys.size() && bytes < READ_BYTES; i++) {
        bytes += database.db().get(column, uncached, keys.get(i), new byte[0]);
      }
    } catch (RocksDBException e) {
      LOG.debug("can't prefetch a row; the read that needs it reports the error", e);
    }
  }

  private CompletableFuture<Void> inParallel(int count, IntConsumer task) {
    return CompletableFuture.allOf(
        IntStream.range(0, count)
            .mapToObj(i -> CompletableFuture.runAsync(() -> task.accept(i), threads))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Returns the monotonic clock for timing reads of the database. */
  public long nanoTime() {
    return System.nanoTime();
  }

  /** Ends a preload without waiting for it. */
  @Override
  public void close() {
    threads.shutdown();
  }
}
