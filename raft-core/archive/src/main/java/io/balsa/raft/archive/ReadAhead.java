package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** Fetches the objects that a reader needs next at the same time, to hide the latency of a remote store. For one thread at a time. */
final class ReadAhead {
  static final int OBJECTS_MAX = 16;
  private static final long BYTES_MAX = 16 << 20;

  /**
   * The time within which all prefetched objects should arrive. They share the bandwidth, so it is well below the timeout of one
   * call.
   */
  private static final double WINDOW_NANOS = 10e9;

  private final Archive archive;
  private final Map<String, CompletableFuture<Optional<Bytes>>> fetched = new HashMap<>();

  /**
   * The limit of the prefetched bytes: as many as arrive in {@link #WINDOW_NANOS} at the rate of the latest fetch. Written by any
   * fetching thread.
   */
  private volatile long windowBytes;

  /** The threads that all readers of an archive share. The pool is never shut down, because it has no threads while idle. */
  record Threads(RaftRuntime runtime, RaftRuntime.Pool pool) {}

  record Wanted(String name, long sizeBytes) {}

  ReadAhead(Archive archive) {
    this.archive = archive;
  }

  /**
   * Starts to prefetch as many of these objects as the limits allow, and drops all other prefetched objects. Does nothing without
   * threads.
   */
  void expect(Stream<Wanted> next) {
    archive.readAhead.ifPresent(threads -> fetch(next.limit(OBJECTS_MAX).toList(), threads));
  }

  private void fetch(List<Wanted> next, Threads threads) {
    fetched.keySet().retainAll(next.stream().map(Wanted::name).toList());
    long bytes = 0;
    for (Wanted object : next) {
      bytes += object.sizeBytes();
      if (bytes <= windowBytes && !fetched.containsKey(object.name())) {
        fetched.put(
            object.name(),
            CompletableFuture.supplyAsync(() -> tryGet(object.name()), threads.pool()));
      }
    }
  }

  private Optional<Bytes> download(String name) throws IOException {
    RaftRuntime runtime = archive.readAhead.orElseThrow().runtime();
    long start = runtime.nanoTime();
    Optional<Bytes> object = archive.store.get(name);
    long nanos = Math.max(1, runtime.nanoTime() - start);
    windowBytes =
        Math.min(BYTES_MAX, (long) (object.map(Bytes::size).orElse(0) * WINDOW_NANOS / nanos));
    return object;
  }

  private Optional<Bytes> tryGet(String name) {
    try {
      return download(name);
    } catch (IOException | RuntimeException e) {
      return Optional.empty(); // get() repeats the call and reports its failure.
    }
  }

  /** Reads and decodes an object like {@link Archive#get}, but uses its prefetched bytes if there are any. */
  <T> T get(String name, Function<ByteBuffer, T> decoder) throws IOException {
    if (archive.readAhead.isEmpty()) {
      return archive.get(name, decoder);
    }
    Optional<Bytes> early =
        Optional.ofNullable(fetched.remove(name)).flatMap(archive.readAhead.get().runtime()::join);
    Optional<Bytes> object = early.isPresent() ? early : download(name);
    return archive.decode(
        name, object.orElseThrow(() -> new ArchiveException(name, "is missing")), decoder);
  }
}
