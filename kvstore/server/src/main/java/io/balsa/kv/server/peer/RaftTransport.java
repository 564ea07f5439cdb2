package io.balsa.kv.server.peer;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Inbound;
import java.util.List;
import java.util.OptionalInt;

/** The peer transport as Raft may use it. Thread-safe. */
public final class RaftTransport implements Transport {
  private final Transport transport;
  private final boolean isConfined;
  private volatile boolean isMuted;

  /**
   * @param isConfined whether the member sets the endpoints instead of Raft. If the data directory is a copy, those in the
   *     log may lead to the original cluster
   */
  public RaftTransport(Transport transport, boolean isConfined) {
    this.transport = transport;
    this.isConfined = isConfined;
  }

  /** Sends no more messages, so that this member adds to no quorum, and draws no empty directory into its cluster. */
  public void mute() {
    isMuted = true;
  }

  @Override
  public void setEndpoint(NodeId peer, String endpoint) {
    if (!isConfined) {
      transport.setEndpoint(peer, endpoint);
    }
  }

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
    if (!isMuted) {
      transport.send(to, messages);
    }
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
