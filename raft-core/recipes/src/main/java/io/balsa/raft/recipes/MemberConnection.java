package io.balsa.raft.recipes;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import java.util.concurrent.CompletableFuture;

/** The connection of a member, which also ends the sessions of crashed and removed members. Thread-safe. */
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

  @Override
  boolean hasReplica() {
    return true;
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
    return opened
        .propose(ObjectsMachine.encodeOwner(opened.id(), name()))
        .whenComplete((done, failure) -> closePreviousSessions(opened.id()));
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

  /** If this node is the leader, closes the sessions of removed members. */
  private void onStatus(NodeStatus status) {
    if (!status.isLeader() || !isOpen()) {
      return;
    }
    machine
        .sessions()
        .forEach(
            (session, owner) -> {
              if (status.membership().members().stream()
                  .noneMatch(id -> id.value().equals(owner))) {
                close(session, owner + ", which was removed");
              }
            });
  }
}
