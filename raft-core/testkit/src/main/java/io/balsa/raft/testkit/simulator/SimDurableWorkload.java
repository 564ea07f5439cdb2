package io.balsa.raft.testkit.simulator;

import io.balsa.raft.spi.DurableStateMachine;
import java.nio.file.Path;

/**
 * The workload of a {@link DurableStateMachine} that keeps its state in a directory. A class can implement both this
 * interface and {@link SimSessionWorkload}.
 *
 * <p>Each node has a real, temporary directory. If its process is killed, the node restarts with the files as they were at
 * that moment. After a power failure, it restarts with the files as they were after its last {@link
 * DurableStateMachine#flush}. Writes during {@code close} never survive. The simulator can't see a missing {@code fsync}.
 *
 * @param <S> the state machine
 */
public interface SimDurableWorkload<S extends DurableStateMachine<?>> extends SimWorkload<S> {
  /**
   * Opens the state in the directory. Called at each start of a node, and with an empty directory for each replay of the log.
   *
   * @throws Exception if the state can't be recovered, which fails the run
   */
  S open(Path directory) throws Exception;

  /** The simulator calls {@link #open} instead. */
  @Override
  default S create() {
    throw new UnsupportedOperationException("a durable state machine needs a directory");
  }
}
