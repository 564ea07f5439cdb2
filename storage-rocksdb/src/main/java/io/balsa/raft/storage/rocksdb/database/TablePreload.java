package io.balsa.raft.storage.rocksdb.database;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reads whole table files into the page cache, in the background (decision 93). Needs neither RocksDB nor a logger, so a
 * program can start it before it has loaded them. Thread-safe.
 */
public final class TablePreload implements AutoCloseable {
  /** The log's flushes wait behind the requests in flight, so these are few. */
  private static final int READERS = 2;

  /** The largest request that common cloud volumes count as one operation. */
  static final int READ_BYTES = 256 << 10;

  private static final Executor NEW_THREAD = task -> newThread(task).start();

  private final CompletableFuture<Void> done;
  private volatile boolean isClosed;

  /** @param selection returns the files in the order of their importance; called in the background */
  TablePreload(Supplier<List<Path>> selection) {
    done = CompletableFuture.supplyAsync(selection, NEW_THREAD).thenCompose(this::readInParallel);
  }

  /** Starts to read all table files below a directory, provided that they fit into memory. The directory needn't exist. */
  public static TablePreload ofAll(Path directory) {
    return new TablePreload(
        () -> {
          try {
            return allIfTheyFit(directory, bytesMax());
          } catch (IOException e) {
            return List.of(); // Opening the database reports an error that matters.
          }
        });
  }

  static long bytesMax() throws IOException {
    return AvailableMemory.bytes(Path.of("/")) / 2;
  }

  /** Returns the table files below a directory, the newest first, or none if they are larger than the limit. */
  static List<Path> allIfTheyFit(Path directory, long bytesMax) throws IOException {
    List<Path> tables = new ArrayList<>();
    addTables(directory, tables);
    tables.sort(Comparator.reverseOrder());
    return tables.stream().mapToLong(file -> file.toFile().length()).sum() <= bytesMax
        ? tables
        : List.of();
  }

  /** Avoids {@link Files#walk}, which fails if a compaction deletes a file meanwhile. */
  private static void addTables(Path directory, List<Path> tables) throws IOException {
    try (DirectoryStream<Path> children = Files.newDirectoryStream(directory)) {
      for (Path child : children) {
        if (child.toString().endsWith(".sst")) {
          tables.add(child);
        } else if (Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS)) {
          addTables(child, tables);
        }
      }
    }
  }

  static Thread newThread(Runnable task) {
    Thread thread = new Thread(task, "balsa-prefetch");
    thread.setDaemon(true);
    return thread;
  }

  private CompletableFuture<Void> readInParallel(List<Path> files) {
    Queue<Path> left = new ConcurrentLinkedQueue<>(files);
    return CompletableFuture.allOf(
        Stream.generate(() -> CompletableFuture.runAsync(() -> read(left), NEW_THREAD))
            .limit(Math.min(files.size(), READERS))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void read(Queue<Path> files) {
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    for (Path file = files.poll(); file != null && !isClosed; file = files.poll()) {
      try (FileChannel channel = FileChannel.open(file)) {
        while (!isClosed && channel.read(buffer) >= 0) {
          buffer.clear();
        }
      } catch (IOException e) {
        // A compaction has deleted the file, or else the read that needs it reports the error.
      }
    }
  }

  boolean isDone() {
    return done.isDone();
  }

  /** Ends the reading without waiting for it. */
  @Override
  public void close() {
    isClosed = true;
  }
}
