package io.balsa.raft.recipes;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The connection of a member. After its start and after changes of the membership, it declares the schema of this version.
 * Thread-safe.
 */
final class MemberConnection extends Connection {
  private final RaftNode<SessionResult<Bytes>> node;
  private final ObjectsMachine machine;
  private final SessionLimits limits;

  MemberConnection(
      RaftNode<SessionResult<Bytes>> node, ObjectsMachine machine, SessionLimits limits) {
    super(node.status().self().value(), node.runtime(), node.stopped());
    this.node = node;
    this.machine = machine;
    this.limits = limits;
  }

  @Override
  void open() {
    super.open();
    node.addListener(this::onStatus);
  }

  RaftNode<SessionResult<Bytes>> node() {
    return node;
  }

  ObjectsMachine machine() {
    return machine;
  }

  <V> CompletableFuture<V> query(ReadMode mode, Supplier<V> query, TimeLimit limit) {
    return read(() -> node.query(mode, query), limit);
  }

  @Override
  CompletableFuture<Bytes> ask(ReadMode mode, Bytes query, TimeLimit limit) {
    return read(() -> machine.queries().answer(this, mode, query), limit);
  }

  @Override
  CompletableFuture<RaftSession<Bytes>> newSession() {
    return RaftSession.open(node, limits);
  }

  @Override
  CompletableFuture<Outcome<SessionResult<Bytes>>> proposeOnce(Bytes command) {
    return node.propose(command);
  }

  @Override
  String situation() {
    NodeStatus status = node.status();
    if (status.isWaitingToBeAdded()) {
      return status.self() + " isn't a member of the group yet";
    }
    return status.leader().map(leader -> "the leader is " + leader).orElse("no leader is known");
  }

  @Override
  CompletableFuture<?> declare(RaftSession<Bytes> opened) {
    return declare(opened, node.status());
  }

  private CompletableFuture<Bytes> declare(RaftSession<Bytes> to, NodeStatus status) {
    return to.propose(
            machine.encodeDeclaration(
                to.id(), status.self().value(), status.isLeader(), members(status)))
        .whenComplete((done, failure) -> closePreviousSessions(to.id()));
  }

  /** Closes the sessions of earlier processes of this node, which have crashed. */
  private void closePreviousSessions(long current) {
    String self = node.status().self().value();
    machine
        .sessions()
        .headMap(current)
        .forEach(
            (session, owner) -> {
              if (owner.equals(self)) {
                close(session, "the previous process of this node");
              }
            });
  }

  /**
   * If this node is the leader, reports a new membership, because only its members must support new commands. Also closes
   * the sessions of removed members.
   */
  private void onStatus(NodeStatus status) {
    if (!status.isLeader() || !isOpen()) {
      return;
    }
    SortedSet<String> members = members(status);
    if (!members.equals(machine.members())) {
      var unused = session().thenCompose(open -> declare(open, status));
    }
    machine
        .sessions()
        .forEach(
            (session, owner) -> {
              if (!members.contains(owner)) {
                close(session, owner + ", which was removed");
              }
            });
  }

  private static SortedSet<String> members(NodeStatus status) {
    SortedSet<String> members = new TreeSet<>();
    for (NodeId member : status.membership().members()) {
      members.add(member.value());
    }
    return members;
  }
}
