package io.balsa.raft.recipes;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.client.RemoteGroup;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.recipes.format.Schema;
import io.balsa.raft.recipes.format.ValueInput;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.RaftRuntime;
import java.util.concurrent.CompletableFuture;

/** The connection of a process that isn't a member, and therefore has no replica. Thread-safe. */
final class ClientConnection extends Connection {
  private final RemoteGroup<Bytes> group;
  private final Schema own;

  ClientConnection(RaftRuntime runtime, RemoteGroup<Bytes> group, Schema own) {
    super("client", runtime, new CompletableFuture<>());
    this.group = group;
    this.own = own;
  }

  @Override
  CompletableFuture<RaftSession<Bytes>> newSession() {
    return group.openSession();
  }

  /** Replicas would diverge if only some of them could read a command. The active schema never shrinks. */
  @Override
  CompletableFuture<?> declare(RaftSession<Bytes> opened) {
    return ask(ReadMode.LINEARIZABLE, ObjectQueries.SCHEMA, limit("connect", TimeLimit.NONE))
        .thenApply(active -> own.conflictWith(Schema.readFrom(new ValueInput(active))))
        .thenAccept(
            conflict -> {
              if (conflict.isPresent()) {
                throw new InvalidConfigException(
                    "the members don't support this client's objects, so upgrade all of them first: "
                        + conflict.get());
              }
            });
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
