package io.balsa.raft.transport.netty;

import io.balsa.raft.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The endpoints of members, which hosts exchange in the handshake. A restarted host would otherwise refuse a leader that
 * was added while it was down: it can't learn the leader's endpoint from the log, because it receives the log from the
 * leader. Thread-safe.
 */
final class MemberEndpoints {
  /** The maximum size of all endpoints that a host sends, which is enough for hundreds of members. */
  static final int BYTES_MAX = 32 << 10;

  /** The encoding of an entry needs a few bytes in addition to the id and the endpoint. */
  private static final int ENTRY_BYTES = 16;

  /** The endpoints of the members of this host's groups: from the membership, or else from the settings. */
  private final Map<NodeId, String> own = new ConcurrentHashMap<>();

  /** The latest endpoints from each peer, by the id of the member. */
  private final Map<NodeId, Map<String, String>> received = new ConcurrentHashMap<>();

  void put(NodeId member, String endpoint) {
    own.put(member, endpoint);
  }

  /**
   * Records a member's endpoint from the settings, unless one is already known. This host also passes it on, because a new node
   * may know only this host.
   */
  void putConfigured(NodeId member, String endpoint) {
    own.putIfAbsent(member, endpoint);
  }

  /** Returns the member's endpoint, or "" if it is unknown. */
  String get(NodeId member) {
    return own.getOrDefault(member, "");
  }

  void replace(NodeId member, String endpoint) {
    own.replace(member, endpoint);
  }

  void remove(NodeId member) {
    own.remove(member);
    received.remove(member);
    received.replaceAll((peer, endpoints) -> without(member, endpoints));
  }

  private static Map<String, String> without(NodeId member, Map<String, String> endpoints) {
    Map<String, String> others = new HashMap<>(endpoints);
    others.remove(member.value());
    return others;
  }

  /** Returns this host's endpoints by member id, without those that exceed {@link #BYTES_MAX}. */
  Map<String, String> toSend() {
    Map<String, String> sent = new HashMap<>();
    int bytes = 0;
    for (Map.Entry<NodeId, String> entry : own.entrySet()) {
      String member = entry.getKey().value();
      String endpoint = entry.getValue();
      bytes += ENTRY_BYTES + member.length() + endpoint.getBytes(StandardCharsets.UTF_8).length;
      if (bytes > BYTES_MAX) {
        break;
      }
      sent.put(member, endpoint);
    }
    return sent;
  }

  /** Replaces the endpoints from this peer. */
  void receive(NodeId peer, Map<String, String> endpoints) {
    received.put(peer, endpoints);
  }

  boolean isListedByPeer(NodeId member, String endpoint) {
    return received.values().stream().anyMatch(sent -> endpoint.equals(sent.get(member.value())));
  }

  /** Returns the member's endpoint if a peer has sent it. */
  Optional<String> fromPeers(NodeId member) {
    return received.values().stream()
        .flatMap(endpoints -> Stream.ofNullable(endpoints.get(member.value())))
        .findFirst();
  }
}
