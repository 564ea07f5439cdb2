package io.balsa.raft.driver;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Collects messages by peer, so that {@link #flush} calls the transport only once for each peer. Not thread-safe. */
final class OutboundBatch {
  private final PeerSender peerSender;
  private final Map<NodeId, List<GroupMessage>> byPeer = new TreeMap<>();

  OutboundBatch(PeerSender peerSender) {
    this.peerSender = peerSender;
  }

  void add(NodeId to, GroupId group, Message message) {
    byPeer.computeIfAbsent(to, peer -> new ArrayList<>()).add(peerSender.wrap(group, message));
  }

  void flush() {
    byPeer.forEach(peerSender::send);
    byPeer.clear();
  }
}
