package io.balsa.raft.driver;

import io.balsa.raft.model.NodeStoppedException;

/** An input of the event loop, such as a request, a received message or the completion of an internal operation. */
interface InboxItem {

  /** Returns the size that counts towards the inbox limit; 0 for items that are never rejected. */
  default long bytes() {
    return 0;
  }

  /** Handles the item on the event loop. */
  void onLoop(HostEventHandler loop);

  /** Called instead of {@link #onLoop} if the host has stopped. May be called on any thread. */
  default void onDiscard(NodeStoppedException reason) {}
}
