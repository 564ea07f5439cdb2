package io.balsa.raft.spi;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/**
 * A captured state. A background thread calls {@link #writeTo}, possibly several times, while the state machine
 * continues to apply entries. It then calls {@link #close}.
 */
@FunctionalInterface
public interface Snapshot extends AutoCloseable {
  void writeTo(DataOutputStream sink) throws IOException;

  /**
   * Opens a stream with the bytes that {@link #writeTo} writes, if this snapshot can. Worthwhile for a large
   * {@link DurableStateMachine}: the node reads the stream as fast as a follower receives it, on changing threads, whereas
   * {@code writeTo} occupies a thread for the whole transfer. The caller closes the stream before the snapshot.
   */
  default Optional<InputStream> open() throws IOException {
    return Optional.empty();
  }

  /** Releases the resources of the capture, such as a checkpoint directory. */
  @Override
  default void close() {}
}
