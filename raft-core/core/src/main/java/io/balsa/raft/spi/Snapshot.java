package io.balsa.raft.spi;

import java.io.DataOutputStream;
import java.io.IOException;

/**
 * A captured state. A background thread calls {@link #writeTo}, possibly several times, while the state machine
 * continues to apply entries. It then calls {@link #close}.
 */
@FunctionalInterface
public interface Snapshot extends AutoCloseable {
  void writeTo(DataOutputStream sink) throws IOException;

  /** Releases the resources of the capture, such as a checkpoint directory. */
  @Override
  default void close() {}
}
