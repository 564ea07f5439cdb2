package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A peer with its outbound connections. Thread-safe. */
final class Peer {
  private final PeerCounters counters;
  private final AddressRotation addresses;
  private final PeerConnection messages;
  private final PeerConnection bulk;
  private final PeerConnection requests;

  /** The peer's id, addresses and counters. */
  record Target(NodeId id, AddressRotation addresses, PeerCounters counters) {}

  Peer(Target target, ConnectionSettings settings, EventLoopGroup loops) {
    counters = target.counters;
    addresses = target.addresses;
    messages = new PeerConnection(target, ConnectionPurpose.MESSAGES, settings, loops.next());
    bulk = new PeerConnection(target, ConnectionPurpose.BULK, settings, loops.next());
    requests = new PeerConnection(target, ConnectionPurpose.REQUESTS, settings, loops.next());
  }

  String endpoint() {
    return addresses.endpoint();
  }

  /** Uses another endpoint from the next connection attempt on. Open connections stay open. */
  void moveTo(String endpoint, List<Address> parsed) {
    addresses.moveTo(endpoint, parsed);
    messages.onMoved();
    bulk.onMoved();
    requests.onMoved();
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

  /** Returns how long the message connection has been open, or nothing if it isn't open. */
  Optional<Duration> connectionAge() {
    return messages.age();
  }

  void open() {
    messages.open();
  }

  /** Stays connected to the peer. */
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
    messages.retryNow();
    bulk.retryNow();
    requests.retryNow();
  }

  void send(List<GroupMessage> batch) {
    if (!hasBulk(batch)) {
      messages.send(batch);
      return;
    }
    List<GroupMessage> small = batch.stream().filter(message -> !isBulk(message)).toList();
    if (!small.isEmpty()) {
      messages.send(small);
    }
    bulk.send(batch.stream().filter(Peer::isBulk).toList());
  }

  CompletableFuture<Bytes> request(Bytes request, Duration timeout) {
    return requests.request(request, timeout);
  }

  private static boolean hasBulk(List<GroupMessage> batch) {
    for (GroupMessage message : batch) {
      if (isBulk(message)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isBulk(GroupMessage message) {
    return message.message() instanceof Message.InstallSnapshotRequest;
  }

  void close() {
    messages.close();
    bulk.close();
    requests.close();
  }
}
