package io.balsa.examples.bench.raft.trial;

import java.time.Duration;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Three nodes of one library in this JVM. Thread-safe. */
interface Trio extends AutoCloseable {
  Duration DEADLINE = Duration.ofSeconds(60);

  /** Waits for a leader and sends later proposals to it. Called before every round, because the leader may change. */
  void findLeader();

  /**
   * Proposes a command. Calls {@code done} once: with null after the leader has applied the command, or with the error.
   */
  void propose(byte[] command, BiConsumer<@Nullable Object, @Nullable Throwable> done);

  /** Returns the number of flushes by native code since the start. {@link ForceEvents} counts only Java's flushes. */
  default long nativeFlushes() {
    return 0;
  }

  @Override
  void close() throws Exception;
}
