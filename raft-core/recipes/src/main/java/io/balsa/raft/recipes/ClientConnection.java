package io.balsa.raft.recipes;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.client.RemoteGroup;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;

/** The connection of a process that isn't a member, and therefore has no replica. Thread-safe. */
final class ClientConnection extends Connection {
  private final RemoteGroup<Bytes> group;

  ClientConnection(RaftRuntime runtime, RemoteGroup<Bytes> group) {
    super("client", runtime, new CompletableFuture<>());
    this.group = group;
  }

  @Override
  CompletableFuture<RaftSession<Bytes>> newSession() {
    return group.openSession();
  }

  @Override
  CompletableFuture<?> declare(RaftSession<Bytes> opened) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  boolean hasReplica() {
    return false;
  }

  @Override
  CompletableFuture<Outcome<SessionResult<Bytes>>> proposeOnce(Bytes command) {
    return group.proposeOnce(command);
  }

  @Override
  CompletableFuture<Bytes> ask(ReadMode mode, Bytes query, TimeLimit limit) {
    return read(() -> group.query(mode, query), limit);
  }

  @Override
  String situation() {
    return "check that a majority of the members is reachable, and that they serve their objects";
  }
}
