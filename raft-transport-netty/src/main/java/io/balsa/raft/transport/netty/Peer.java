package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A peer with its outbound connections. Thread-safe. */
final class Peer {
  private final PeerCounters counters;
  private final AddressRotation addresses;
  private final PeerConnection messages;
  private final PeerConnection bulk;
  private final PeerConnection requests;
  private final PeerConnection control;
  private final List<PeerConnection> all;

  /** The peer's id, addresses and counters. */
  record Target(NodeId id, AddressRotation addresses, PeerCounters counters) {}

  Peer(Target target, ConnectionSettings settings, EventLoopGroup loops) {
    counters = target.counters;
    addresses = target.addresses;
    messages = new PeerConnection(target, ConnectionPurpose.MESSAGES, settings, loops.next());
    bulk = new PeerConnection(target, ConnectionPurpose.BULK, settings, loops.next());
    requests = new PeerConnection(target, ConnectionPurpose.REQUESTS, settings, loops.next());
    control = new PeerConnection(target, ConnectionPurpose.CONTROL, settings, loops.next());
    all = List.of(messages, bulk, requests, control);
  }

  String endpoint() {
    return addresses.endpoint();
  }

  /** Uses another endpoint from the next connection attempt on. Open connections stay open. */
  void moveTo(String endpoint, List<Address> parsed) {
    addresses.moveTo(endpoint, parsed);
    all.forEach(PeerConnection::onMoved);
  }

  void suggest(String claimed) {
    addresses.suggest(claimed);
  }

  /** Returns whether the latest connection attempt used this IP address. */
  boolean isAt(InetAddress host) {
    return messages.isAt(host);
  }

  PeerCounters counters() {
    return counters;
  }

  boolean isConnected() {
    return messages.isReady();
  }

  LinkStatus link(boolean inbound) {
    return messages.status(inbound);
  }

  void open() {
    messages.open();
  }

  /** From now on, reopens a lost connection to the peer even if there is nothing to send. */
  void retain() {
    messages.reopenWhenLost(true);
  }

  /** From now on, connects to the peer only to send messages. */
  void release() {
    messages.reopenWhenLost(false);
  }

  void repeatHandshake() {
    messages.disconnect();
  }

  void retryNow() {
    all.forEach(PeerConnection::retryNow);
  }

  void send(List<GroupMessage> batch) {
    int from = 0;
    PeerConnection current = connectionFor(batch.get(0));
    for (int to = 1; to < batch.size(); to++) {
      PeerConnection next = connectionFor(batch.get(to));
      if (next != current) {
        current.send(batch.subList(from, to));
        current = next;
        from = to;
      }
    }
    current.send(batch.subList(from, batch.size()));
  }

  /**
   * Chooses the connection for a message. While the connection for entries is down, heartbeats don't use the control connection
   * either, so that a leader that can't replicate doesn't look healthy.
   */
  private PeerConnection connectionFor(GroupMessage message) {
    ConnectionPurpose purpose = ConnectionPurpose.of(message.message());
    if (purpose == ConnectionPurpose.BULK) {
      // Moves heartbeats to their own connection, because a snapshot fills the link and causes
      // packet loss. Each lost heartbeat would otherwise shrink TCP's window for the entries that
      // follow the snapshot.
      control.open();
      return bulk;
    } else if (!messages.isReady()) {
      return messages;
    } else if (purpose == ConnectionPurpose.CONTROL) {
      return control.isReady() ? control : messages;
    } else if (ConnectionPurpose.carriesLog(message.message())) {
      control.open();
    }
    return messages;
  }

  CompletableFuture<Bytes> request(Bytes request, Duration timeout) {
    return requests.request(request, timeout);
  }

  void close() {
    all.forEach(PeerConnection::close);
  }
}
