package io.balsa.raft.testkit.fleet;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.HostIdentity;
import org.jspecify.annotations.Nullable;

/** Observes the hosts and replicas of a {@link Fleet}, and fails the run if a property doesn't hold. */
interface Checker {
  default void onStart(Host host) {}

  /** Called when a server has failed to start or has stopped, unless its disk has refused a call. */
  default void onFailure(Host host, Throwable failure) {}

  /** Called repeatedly for a server that belongs to a cluster. */
  default void onIdentity(Host host, HostIdentity identity) {}

  /** Called before the operator destroys, replaces or damages a directory. */
  default void beforeHarm() {}

  /** @param before the replica of this group that has last run in the same directory */
  default void onOpen(ChainMachine replica, @Nullable ChainMachine before) {}

  default void onStatus(ChainMachine replica, NodeStatus status) {}

  /** Called before a command takes the replica to the next state. */
  default void onApply(ChainMachine replica, Chain next, EntryId id) {}

  /** Called before a snapshot takes the replica to the next state. */
  default void onRestore(ChainMachine replica, Chain next, EntryId through) {}

  /** Called when a replica captures or flushes its state. */
  default void onSave(ChainMachine replica) {}

  default void onSessionEnded(ChainMachine replica, long session) {}

  default void onClose(ChainMachine replica) {}
}
