package io.balsa.raft.lifecycle;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Confirms that groups can continue without a node's data, before a {@link DirectoryRepair} discards it. Start a transport with this
 * probe in place of the node's host. Thread-safe.
 *
 * <p>The probe answers each heartbeat as a node with a blank disk does, but stores nothing. The leader makes the node a promotable
 * learner, and responds once the other voters have committed this. The probe only responds to messages, so a copy of a directory at
 * another address confirms nothing.
 */
public final class QuorumProbe implements Transport.Inbound {
  private final Transport transport;
  private final HostIdentity identity;
  private final Set<GroupId> unconfirmed;

  /**
   * The groups whose leader has listed this node as a learner in a heartbeat. A ReadIndex response alone is no confirmation,
   * because a leader also responds to a node that it has just removed.
   */
  private final Set<GroupId> demoted = new ConcurrentSkipListSet<>();

  private final CompletableFuture<Void> confirmed = new CompletableFuture<>();

  /**
   * The id of the probe's ReadIndex requests. It is negative, which marks a node with an empty disk, and unique to this probe, so that
   * responses to earlier requests don't count.
   */
  private final long readId;

  /** Each heartbeat has a start id of its own, because a peer that knows no earlier one can't recognize the first as new. */
  private final AtomicLong startIds = new AtomicLong();

  /**
   * Creates a probe, which the caller passes to {@link Transport#start}.
   *
   * @param cluster the id of the node's cluster; 0 to believe any cluster, for a directory that has recorded none
   * @param groups all groups whose data would be discarded; at least one
   */
  public QuorumProbe(
      Transport transport, RaftRuntime runtime, long cluster, Collection<GroupId> groups) {
    this.transport = transport;
    this.identity = new HostIdentity(cluster, runtime.secureRandom().nextLong(1, Long.MAX_VALUE));
    this.unconfirmed = new ConcurrentSkipListSet<>(groups);
    this.readId = Message.ReadIndexRequest.idOfBlankNode(identity.directory());
  }

  /**
   * Returns a future that completes on the transport's thread when all groups have confirmed that they can continue without this
   * node's data. It has no timeout.
   */
  public CompletableFuture<Void> confirmed() {
    return confirmed.copy();
  }

  /** Returns the groups that haven't confirmed yet that they can continue without this node's data. */
  public List<GroupId> unconfirmed() {
    return List.copyOf(unconfirmed);
  }

  @Override
  public HostIdentity identity() {
    return identity;
  }

  @Override
  public void onMessages(NodeId from, List<GroupMessage> messages) {
    for (GroupMessage received : messages) {
      if (!HostIdentity.areForeign(identity.cluster(), received.sender().cluster())) {
        onMessage(from, received);
      }
    }
  }

  private void onMessage(NodeId from, GroupMessage received) {
    Message message = received.message();
    if (message instanceof Message.HostHeartbeat host && host.expectsHeartbeats()) {
      // Responds with a new start id, which looks like a restart, and so wakes the peer's quiescent
      // groups. The response expects none, so two probes can't keep answering each other.
      reply(from, received, new Message.HostHeartbeat(startIds.incrementAndGet(), false));
    } else if (message instanceof Message.HeartbeatRequest heartbeat
        && unconfirmed.contains(received.group())) {
      heartbeat.learnerSince().ifPresent(since -> demoted.add(received.group()));
      reply(from, received, new Message.ReadIndexRequest(message.term(), readId));
    } else if (message instanceof Message.ReadIndexResponse response
        && response.readId() == readId
        && demoted.contains(received.group())) {
      unconfirmed.remove(received.group());
      if (unconfirmed.isEmpty()) {
        confirmed.complete(null);
      }
    }
  }

  private void reply(NodeId to, GroupMessage request, Message response) {
    HostIdentity sender = new HostIdentity(request.sender().cluster(), identity.directory());
    transport.send(to, List.of(new GroupMessage(request.group(), response, sender)));
  }

  @Override
  public void onPeerUnreachable(NodeId peer) {}
}
