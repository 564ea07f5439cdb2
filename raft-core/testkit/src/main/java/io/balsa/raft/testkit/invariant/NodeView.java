package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.CoreStatus;

/** The state of a node that the properties can check. For a crashed node, only the durable log is valid. */
public interface NodeView {
  NodeId id();

  boolean isRunning();

  /** Returns whether the node was started as a witness, regardless of any membership. */
  boolean isWitness();

  /** Returns how many times the node has been started. */
  long incarnation();

  /** Returns the core's status after its last step. For a crashed node, this is the status before the crash. */
  CoreStatus status();

  /** Returns the log with everything submitted to the disk, durable or not. */
  LogImage cache();

  /** Returns the durable log, which is what a crash at this moment would leave. */
  LogImage durableLog();

  /** Returns the index of the newest stored snapshot, or 0 if there is none. */
  long snapshotIndex();
}
