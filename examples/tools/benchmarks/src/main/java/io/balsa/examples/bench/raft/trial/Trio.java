package io.balsa.examples.bench.raft.trial;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Three servers of one system in this JVM, which replicate a map. Clients reach them over TCP. Thread-safe. */
interface Trio {
  Duration DEADLINE = Duration.ofSeconds(60);

  /** The number of keys. They are numbered from 0. */
  int KEYS = 1_000;

  /** The system's own client, with its own session and connections. */
  interface Client {
    /** Stores a value. The future completes when the command has been flushed by a majority, and applied. */
    CompletableFuture<?> put(int key, byte[] value);

    /** Calls the listener after each later put of the key. Blocks until the subscription is in effect. */
    default void subscribe(int key, Runnable listener) throws Exception {
      throw new UnsupportedOperationException("this system has no events");
    }
  }

  /** Connects a client in the way that gives this system its best performance for writes. */
  Client connect() throws Exception;

  /** Returns a command for a state machine of bytes: the key as a long, followed by the value. */
  static byte[] encode(int key, byte[] value) {
    return ByteBuffer.allocate(Long.BYTES + value.length).putLong(key).put(value).array();
  }
}
