package io.balsa.kv.server;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Inbound;
import java.util.List;
import java.util.OptionalInt;

/**
 * A transport that ignores the peer endpoints from the Raft log. If the data directory is a copy, they may lead to the original
 * cluster. Thread-safe.
 */
record ConfinedTransport(Transport transport) implements Transport {
  @Override
  public void setEndpoint(NodeId peer, String endpoint) {}

  @Override
  public void start(Inbound inbound) {
    transport.start(inbound);
  }

  @Override
  public void checkEndpoint(String endpoint) {
    transport.checkEndpoint(endpoint);
  }

  @Override
  public void retainPeer(NodeId peer) {
    transport.retainPeer(peer);
  }

  @Override
  public void releasePeer(NodeId peer) {
    transport.releasePeer(peer);
  }

  @Override
  public OptionalInt messageBytesMax() {
    return transport.messageBytesMax();
  }

  @Override
  public void send(NodeId to, List<GroupMessage> messages) {
    transport.send(to, messages);
  }

  @Override
  public boolean execute(Runnable task) {
    return transport.execute(task);
  }

  @Override
  public NodeNames names() {
    return transport.names();
  }

  @Override
  public void close() {
    transport.close();
  }
}
