package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The commands that wait until fewer commands of their session are in flight, in order. Not thread-safe. */
final class CommandQueue<R> {
  /** The maximum size of all waiting commands, including {@link #OVERHEAD_BYTES} for each of them. */
  static final long BYTES_MAX = 64L << 20;

  /** The approximate memory of a waiting command apart from its content: mostly futures and a timeout. */
  private static final int OVERHEAD_BYTES = 512;

  private final Map<CompletableFuture<R>, Bytes> commands = new LinkedHashMap<>();
  private long bytes;

  boolean isEmpty() {
    return commands.isEmpty();
  }

  /** Adds a command, or returns false if the queue is full. */
  boolean offer(Bytes command, CompletableFuture<R> result) {
    long size = size(command);
    if (bytes + size > BYTES_MAX) {
      return false;
    }
    bytes += size;
    commands.put(result, command);
    return true;
  }

  /** Removes and returns the oldest command and the future for its result. The queue must not be empty. */
  Map.Entry<CompletableFuture<R>, Bytes> remove() {
    Iterator<Map.Entry<CompletableFuture<R>, Bytes>> oldest = commands.entrySet().iterator();
    Map.Entry<CompletableFuture<R>, Bytes> removed = oldest.next();
    oldest.remove();
    bytes -= size(removed.getValue());
    return removed;
  }

  /** Removes the command with this future. Returns false if it isn't waiting. */
  boolean remove(CompletableFuture<?> result) {
    Bytes removed = commands.remove(result);
    if (removed == null) {
      return false;
    }
    bytes -= size(removed);
    return true;
  }

  private static long size(Bytes command) {
    return (long) command.size() + OVERHEAD_BYTES;
  }
}
