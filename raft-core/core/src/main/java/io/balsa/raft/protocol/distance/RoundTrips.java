package io.balsa.raft.protocol.distance;

import io.balsa.raft.message.Message.Ping;
import io.balsa.raft.message.Message.Pong;
import io.balsa.raft.model.NodeId;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Measures the round trips from this host to its peers, and learns those between the peers from their responses.
 *
 * <p>It has no timer. Active groups {@linkplain #takePing ask for pings}, and a peer gets at most two per election timeout,
 * regardless of the number of groups. Hosts whose groups are quiescent send none, and keep their last results.
 */
public final class RoundTrips implements Distances {
  /** If more consecutive pings than this are unanswered, the round trip to the peer counts as unknown. */
  private static final int LOST_PINGS_MAX = 3;

  private static final class Peer {
    final MinRoundTrip roundTrip;

    /** The round trips in the peer's latest response. */
    Map<NodeId, Long> reported = Collections.emptyMap();

    long startId;
    long pingId;
    long pingedAt;

    /** The pings since the latest response, including the one in flight. */
    long unanswered;

    Peer(long intervalNanos) {
      roundTrip = new MinRoundTrip(intervalNanos);
    }

    boolean responds() {
      return unanswered <= LOST_PINGS_MAX && roundTrip.nanos() < UNKNOWN;
    }
  }

  private final NodeId self;
  private final long startId;
  private final long timeoutNanos;
  private final long intervalNanos;
  private final OwnTraffic traffic;
  private final Map<NodeId, Peer> peers = new TreeMap<>();

  /** The id of the latest ping. Ids begin at a random number, so that responses to an earlier process match no ping. */
  private long lastPingId;

  /**
   * @param startId a random number that changes each time this host starts
   * @param trafficBytes the size of all messages that this host has sent and received
   */
  public RoundTrips(
      NodeId self, long startId, long electionTimeoutNanos, LongSupplier trafficBytes, long now) {
    this.self = self;
    this.startId = startId;
    this.timeoutNanos = electionTimeoutNanos;
    this.intervalNanos = electionTimeoutNanos / 2;
    this.traffic = new OwnTraffic(trafficBytes, now);
    this.lastPingId = startId;
  }

  /** Returns the ping to send to the peer, if one is due. A ping counts as lost after an election timeout. */
  public Optional<Ping> takePing(NodeId to, long now) {
    Peer peer = peers.get(to);
    if (peer == null) {
      peer = new Peer(intervalNanos);
      peers.put(to, peer);
    } else if (now - peer.pingedAt < (peer.unanswered > 0 ? timeoutNanos : intervalNanos)) {
      return Optional.empty();
    }
    peer.pingId = ++lastPingId;
    peer.pingedAt = now;
    peer.unanswered++;
    return Optional.of(new Ping(peer.pingId));
  }

  public Pong responseTo(Ping ping, long now) {
    SortedMap<NodeId, Long> nearest = new TreeMap<>();
    peers.entrySet().stream()
        .filter(peer -> peer.getValue().responds())
        .sorted(Comparator.comparingLong(peer -> peer.getValue().roundTrip.nanos()))
        .limit(Pong.PEERS_MAX)
        .forEach(peer -> nearest.put(peer.getKey(), peer.getValue().roundTrip.nanos()));
    return new Pong(ping.id(), startId, traffic.isBusy(now), nearest);
  }

  /** Records a sample. Ignores late and duplicate responses. */
  public void onPong(NodeId from, Pong pong, long now) {
    Peer peer = peers.get(from);
    if (peer == null || peer.unanswered == 0 || peer.pingId != pong.id()) {
      return;
    }
    if (peer.startId != pong.startId()) {
      peer.startId = pong.startId();
      peer.roundTrip.onPeerRestarted();
    }
    peer.unanswered = 0;
    peer.reported = pong.roundTripNanos();
    peer.roundTrip.record(now - peer.pingedAt, !traffic.isBusy(now) && !pong.busy());
  }

  /** Forgets a host that no longer shares a group with this one. */
  public void remove(NodeId peer) {
    peers.remove(peer);
  }

  /** Returns the lower of the two hosts' measurements, so that all hosts use the same round trip for a link. */
  @Override
  public long roundTripNanos(NodeId one, NodeId other) {
    return Math.min(measuredBy(one, other), measuredBy(other, one));
  }

  private long measuredBy(NodeId host, NodeId to) {
    if (host.equals(self)) {
      Peer peer = peers.get(to);
      return peer == null ? UNKNOWN : peer.roundTrip.nanos();
    }
    Peer reporter = peers.get(host);
    return reporter != null && reporter.responds()
        ? reporter.reported.getOrDefault(to, UNKNOWN)
        : UNKNOWN;
  }
}
