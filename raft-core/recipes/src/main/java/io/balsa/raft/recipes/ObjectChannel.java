package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;

/** The channel to one of the state machines that share the group of a {@link ReplicatedObjects}. */
record ObjectChannel(ReplicatedObjects owner, String name, String call) implements Channel {

  @Override
  public CompletableFuture<Bytes> propose(Bytes command, Duration timeout) {
    return propose(session -> command, timeout, new TaskSession());
  }

  @Override
  public CompletableFuture<Bytes> propose(
      LongFunction<Bytes> command, Duration timeout, TaskSession task) {
    requireOutsideOfObjects(call);
    return connection()
        .propose(
            session -> ObjectsMachine.encodeCommand(name, command.apply(session)),
            connection().limit(call, timeout),
            task);
  }

  @Override
  public CompletableFuture<Bytes> propose(RaftSession<Bytes> session, Bytes command) {
    return session.propose(ObjectsMachine.encodeCommand(name, command));
  }

  @Override
  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout) {
    requireOutsideOfObjects(call);
    Bytes encoded = ObjectQueries.encode(Bytes.EMPTY, Duration.ZERO, name, query);
    return connection().ask(mode, encoded, connection().limit(call, timeout));
  }

  @Override
  public CompletableFuture<Bytes> awaitChange(Bytes query, Bytes known, Duration wait) {
    return connection()
        .ask(
            connection().observingMode(),
            ObjectQueries.encode(known, wait, name, query),
            connection().limit(call, wait.multipliedBy(2)))
        .exceptionallyCompose(
            failure -> CompletableFuture.supplyAsync(() -> known, connection().clock()::retry));
  }

  @Override
  public Channel describedAs(String description) {
    return new ObjectChannel(owner, name, description);
  }

  @Override
  public Connection connection() {
    return owner.connection();
  }

  @Override
  public void requireOutsideOfObjects(String description) {
    if (owner.machine().isRunningOnThisThread()) {
      throw new IllegalStateException(
          "a command or a query has called %s, which each replica would repeat. Call the state directly instead"
              .formatted(description));
    }
  }
}
