package io.balsa.raft.driver;

import io.balsa.raft.driver.GroupApplier.Captured;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps the captured state of an interrupted snapshot transfer for some time, so that the transfer to this peer can resume. A new
 * capture could have little in common with the part that the peer has received. Thread-safe.
 */
final class RetainedCaptures {
  /** The time for which both sides keep the data of an interrupted transfer. */
  static final Duration RETENTION = Duration.ofMinutes(5);

  private final GroupContext<?> context;
  private final Map<NodeId, Retained> retained = new TreeMap<>();
  private boolean stopped;

  private record Retained(Captured captured, RaftRuntime.Timer expiry) {}

  RetainedCaptures(GroupContext<?> context) {
    this.context = context;
  }

  /** Takes ownership of the capture, or returns false after {@link #stop}. The peer must have no retained capture. */
  synchronized boolean retain(NodeId peer, Captured captured) {
    if (!stopped) {
      RaftRuntime.Timer expiry = context.host().timers().schedule(RETENTION, () -> discard(peer));
      retained.put(peer, new Retained(captured, expiry));
    }
    return !stopped;
  }

  /** Passes the ownership of the peer's capture to the caller. */
  synchronized Optional<Captured> take(NodeId peer) {
    Optional<Retained> taken = Optional.ofNullable(retained.remove(peer));
    taken.ifPresent(it -> it.expiry().cancel());
    return taken.map(Retained::captured);
  }

  synchronized void stop() {
    stopped = true;
    List.copyOf(retained.keySet()).forEach(this::discard);
  }

  private synchronized void discard(NodeId peer) {
    take(peer).ifPresent(captured -> context.executors().snapshot(captured::close));
  }
}
