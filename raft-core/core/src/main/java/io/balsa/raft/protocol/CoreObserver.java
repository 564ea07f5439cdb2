package io.balsa.raft.protocol;

import io.balsa.raft.model.GroupId;

/** Watches the cores of a host, for the protocol's log and the simulator's invariants. It must not change them. */
public interface CoreObserver {

  /** Called on the thread that opens the group, before the core's first input. */
  default void onRestored(GroupId group, RaftCore core) {}

  /** Called on the event loop before the core processes the input. */
  void onInput(GroupId group, Input input);

  /** Called on the event loop before the driver carries out the effects. */
  void onReady(GroupId group, CoreStatus status, Ready ready);
}
