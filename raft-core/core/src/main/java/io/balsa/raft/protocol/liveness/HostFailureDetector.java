package io.balsa.raft.protocol.liveness;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message.HostHeartbeat;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Detects failed hosts on behalf of quiescent groups, whose members exchange no heartbeats. Two hosts that share
 * quiescent groups send each other one small message per heartbeat interval, regardless of the number of groups.
 *
 * <p>A host requests heartbeats from each host that its quiescent groups depend on. Failure detection therefore works
 * even if only one of two hosts considers a shared group quiescent. A host is reported as silent after an election
 * timeout without a heartbeat. The timeout is counted in ticks of the monitoring host, so a pause of that host doesn't
 * make other hosts appear silent. A restart is also reported, because all leaders on that host have lost their
 * leadership.
 */
public final class HostFailureDetector {
  private static final class Peer {
    /** The number of quiescent groups on this host that depend on the peer. */
    int quiescentGroups;

    int silentTicks;

    boolean reportedSilent;

    /** The start id of the peer's current process; 0 until it is known. */
    long startId;

    /** The remaining number of ticks for which the peer has requested heartbeats. */
    int requestedTicks;

    boolean isMonitored() {
      return quiescentGroups > 0 || requestedTicks > 0;
    }
  }

  private final long startId;
  private final long intervalNanos;
  private final int silentTicksMax;

  /** Invariant: contains exactly the monitored peers. */
  private final Map<NodeId, Peer> peers = new TreeMap<>();

  private long tickAt;

  /** @param startId a number other than 0 that changes each time this host starts */
  public HostFailureDetector(long startId, long intervalNanos, long electionTimeoutNanos) {
    Invariant.check(startId != 0, "the start id must not be 0");
    this.startId = startId;
    this.intervalNanos = intervalNanos;
    this.silentTicksMax = Math.toIntExact(electionTimeoutNanos / intervalNanos);
  }

  /**
   * Registers a quiescent group that depends on the peer. The group was in contact with the peer until now, so the peer
   * no longer counts as silent.
   */
  public void monitor(NodeId peer, long now) {
    Peer monitored = monitored(peer, now);
    monitored.quiescentGroups++;
    if (monitored.quiescentGroups == 1 || monitored.reportedSilent) {
      monitored.silentTicks = 0;
      monitored.reportedSilent = false;
    }
  }

  /** Unregisters a quiescent group that depended on the peer. */
  public void stopMonitoring(NodeId peer) {
    Peer monitored = peers.get(peer);
    Invariant.check(
        monitored != null && monitored.quiescentGroups > 0, "no group monitors %s", peer);
    if (monitored != null) {
      monitored.quiescentGroups--;
      removeUnlessMonitored(peer, monitored);
    }
  }

  /** Returns whether the peer has restarted, or may have. If so, all groups that depend on the peer must wake. */
  public boolean onHeartbeat(NodeId from, HostHeartbeat heartbeat, long now) {
    Peer peer = monitored(from, now);
    boolean restarted =
        peer.startId == 0 ? peer.reportedSilent : peer.startId != heartbeat.startId();
    peer.startId = heartbeat.startId();
    peer.silentTicks = 0;
    peer.reportedSilent = false;
    peer.requestedTicks = heartbeat.expectsHeartbeats() ? silentTicksMax : 0;
    removeUnlessMonitored(from, peer);
    return restarted && peer.quiescentGroups > 0;
  }

  /** Returns whether a quiescent group depends on the peer. */
  public boolean isNeeded(NodeId peer) {
    Peer monitored = peers.get(peer);
    return monitored != null && monitored.quiescentGroups > 0;
  }

  private Peer monitored(NodeId peer, long now) {
    if (peers.isEmpty()) {
      tickAt = nextTickAfter(now);
    }
    return peers.computeIfAbsent(peer, added -> new Peer());
  }

  private void removeUnlessMonitored(NodeId id, Peer peer) {
    if (!peer.isMonitored()) {
      peers.remove(id);
    }
  }

  private long nextTickAfter(long now) {
    return (Math.floorDiv(now, intervalNanos) + 1) * intervalNanos;
  }

  /** Returns when {@link #tick} must be called next; {@link Long#MAX_VALUE} if no peer is monitored. */
  public long nextDeadline() {
    return peers.isEmpty() ? Long.MAX_VALUE : tickAt;
  }

  /** Sends a heartbeat to each peer, and returns the hosts that have become silent since the last call. */
  public List<NodeId> tick(long now, BiConsumer<NodeId, HostHeartbeat> sender) {
    tickAt = nextTickAfter(now);
    List<NodeId> silent = new ArrayList<>();
    for (Map.Entry<NodeId, Peer> entry : peers.entrySet()) {
      Peer peer = entry.getValue();
      sender.accept(entry.getKey(), new HostHeartbeat(startId, peer.quiescentGroups > 0));
      peer.silentTicks++;
      peer.requestedTicks = Math.max(0, peer.requestedTicks - 1);
      if (peer.quiescentGroups > 0 && !peer.reportedSilent && peer.silentTicks >= silentTicksMax) {
        peer.reportedSilent = true;
        silent.add(entry.getKey());
      }
    }
    peers.values().removeIf(peer -> !peer.isMonitored());
    return silent;
  }
}
