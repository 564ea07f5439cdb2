package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;

/**
 * Receives the operations of all clients and their results in real-time order, before the simulator checks them. A
 * listener can pass the operations to another checker. Each operation has a unique number and at most one outcome.
 */
@Internal
public interface ClientListener {
  /** A client proposes a command. */
  void proposed(long number, Bytes command);

  /** The command was committed and returned the result. */
  void committed(long number, Object result);

  /** The command was rejected and will never take effect. */
  void rejected(long number);

  /** A client starts a read. */
  void readStarted(long number);

  /** The read returned the value of {@link SimWorkload#observe}. */
  void readCompleted(long number, Object value);

  /** The operation got no response. If the operation is a command, the command may still take effect. */
  void unanswered(long number);
}
