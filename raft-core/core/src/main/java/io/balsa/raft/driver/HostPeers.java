package io.balsa.raft.driver;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.distance.RoundTrips;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Tells the transport which hosts are members of this host's groups, and measures the round trips to them. Used only on the event
 * loop.
 */
final class HostPeers {
  private final NodeId self;
  private final PeerSender sender;
  private final RoundTrips roundTrips;

  /** The groups of which each peer is a member. */
  private final Map<NodeId, Set<GroupId>> groupsByPeer = new TreeMap<>();

  HostPeers(NodeId self, PeerSender sender, RoundTrips roundTrips) {
    this.self = self;
    this.sender = sender;
    this.roundTrips = roundTrips;
  }

  RoundTrips roundTrips() {
    return roundTrips;
  }

  /**
   * Sends the due pings, which measure round trips, to the other voters of an active group. Skips groups of at most two voters,
   * in which the choice of the leader doesn't change the distance to a quorum.
   */
  void pingVoters(CoreStatus group, long now, OutboundBatch outbox) {
    Set<NodeId> voters = group.membership().membership().voters();
    if (group.quiescent()
        || group.leader().isEmpty()
        || voters.size() <= 2
        || !voters.contains(self)) {
      return;
    }
    for (NodeId voter : voters) {
      if (!voter.equals(self)) {
        roundTrips.takePing(voter, now).ifPresent(ping -> outbox.add(voter, GroupId.HOST, ping));
      }
    }
  }

  /** Connects to the new members of a group, and to members whose endpoints have changed. */
  void add(GroupId group, Membership before, Membership now) {
    for (NodeId peer : now.members()) {
      String endpoint = now.endpoints().get(peer);
      if (endpoint != null && !endpoint.equals(before.endpoints().get(peer))) {
        sender.setEndpoint(peer, endpoint);
      }
      if (peer.equals(self)) {
        continue;
      }
      Set<GroupId> groups = groupsByPeer.computeIfAbsent(peer, id -> new TreeSet<>());
      if (groups.isEmpty()) {
        sender.retainPeer(peer);
      }
      groups.add(group);
    }
  }

  /** Releases the peers that were members of this group only, and no longer are. The membership must be committed. */
  void releaseFormer(GroupId group, Membership committed) {
    groupsByPeer
        .entrySet()
        .removeIf(entry -> {
          boolean wasLast =
              !committed.contains(entry.getKey())
                  && entry.getValue().remove(group)
                  && entry.getValue().isEmpty();
          if (wasLast) {
            sender.releasePeer(entry.getKey());
            roundTrips.remove(entry.getKey());
          }
          return wasLast;
        });
  }

  /** Handles the end of a group on this host. Its members stay connected, because the group may be opened again. */
  void onClosed(GroupId group) {
    groupsByPeer.values().forEach(groups -> groups.remove(group));
  }
}
