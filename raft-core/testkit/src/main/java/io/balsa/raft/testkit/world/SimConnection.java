package io.balsa.raft.testkit.world;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A connection between two processes, like one of TCP: messages arrive once and in order, and wait while the link is
 * cut. A message is a task for the receiver's lane "io". A crash of either process resets the connection.
 */
public final class SimConnection {
  private static final long RETRANSMISSION_NANOS = 200 * World.MILLI;

  private final SimNetwork network;
  private final Direction toServer;
  private final Direction toClient;
  private final Runnable crashListener = this::reset;
  private boolean isOpen = true;

  private record Segment(long arrivesAt, Runnable message) {}

  /**
   * Opens a connection. If the server has already crashed, the client receives a reset.
   *
   * @param onClientReset the last message to the client if the connection is reset
   * @param onServerReset the same for the server
   */
  public SimConnection(
      SimNetwork network,
      SimProcess client,
      SimProcess server,
      Runnable onClientReset,
      Runnable onServerReset) {
    this.network = network;
    this.toServer = new Direction(client, server, onServerReset);
    this.toClient = new Direction(server, client, onClientReset);
    client.onCrash(crashListener);
    server.onCrash(crashListener);
    if (!client.isAlive() || !server.isAlive()) {
      reset();
    }
  }

  public void toServer(Runnable message) {
    toServer.send(message);
  }

  public void toClient(Runnable message) {
    toClient.send(message);
  }

  public boolean isOpen() {
    return isOpen;
  }

  /** Ignores further messages. Those in flight still arrive. Notifies neither side. */
  public void close() {
    isOpen = false;
    toServer.from.removeCrashListener(crashListener);
    toClient.from.removeCrashListener(crashListener);
  }

  /** Closes an open connection, may lose the last messages in flight, and notifies both sides. */
  public void reset() {
    if (isOpen) {
      close();
      toServer.reset();
      toClient.reset();
    }
  }

  private final class Direction {
    private final SimProcess from;
    private final SimProcess to;
    private final Runnable onReset;
    private final Deque<Segment> inFlight = new ArrayDeque<>(2);
    private boolean isScheduled;

    Direction(SimProcess from, SimProcess to, Runnable onReset) {
      this.from = from;
      this.to = to;
      this.onReset = onReset;
    }

    void send(Runnable message) {
      if (isOpen && from.isAlive()) {
        add(message);
      }
    }

    void reset() {
      for (int lost = network.random.nextInt(inFlight.size() + 1); lost > 0; lost--) {
        inFlight.removeLast();
      }
      add(onReset);
    }

    private void add(Runnable message) {
      long delay = network.delay(from.host(), to.host());
      inFlight.add(new Segment(network.world.now() + delay, message));
      if (!isScheduled) {
        isScheduled = true;
        network.world.after(delay, this::deliver);
      }
    }

    private void deliver() {
      World world = network.world;
      if (to.isAlive() && network.isCut(from.host(), to.host())) {
        world.after(RETRANSMISSION_NANOS, this::deliver);
        return;
      }
      Runnable message = inFlight.remove().message();
      isScheduled = !inFlight.isEmpty();
      if (isScheduled) {
        world.after(inFlight.element().arrivesAt() - world.now(), this::deliver);
      }
      to.io.executeNow(message);
    }
  }
}
