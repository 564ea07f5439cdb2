package io.balsa.raft.recipes;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The channel to one of the state machines that share the group of a {@link ReplicatedObjects}. */
record ObjectChannel(ReplicatedObjects owner, String name) implements Channel {

  @Override
  public CompletableFuture<Bytes> propose(Bytes command, Duration timeout) {
    requireOutsideOfObjects(name);
    Bytes encoded = ObjectsMachine.encodeCommand(name, command);
    return connection()
        .propose(session -> encoded, connection().limit(name, timeout), new TaskSession());
  }

  @Override
  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout) {
    requireOutsideOfObjects(name);
    Bytes encoded = ObjectQueries.encode(Bytes.EMPTY, Duration.ZERO, name, query);
    return connection().ask(mode, encoded, connection().limit(name, timeout));
  }

  @Override
  public CompletableFuture<Bytes> awaitChange(Bytes query, Bytes known, Duration wait) {
    return connection()
        .ask(
            owner.isClient() ? ReadMode.LINEARIZABLE : ReadMode.LOCAL,
            ObjectQueries.encode(known, wait, name, query),
            connection().limit(name, wait.multipliedBy(2)))
        .exceptionallyCompose(
            failure -> CompletableFuture.supplyAsync(() -> known, connection().clock()::retry));
  }

  @Override
  public Connection connection() {
    return owner.connection();
  }

  @Override
  public void requireOutsideOfObjects(String call) {
    if (owner.machine().isRunningOnThisThread()) {
      throw new IllegalStateException(
          "a command or a query has called %s, which each replica would repeat. Call the state directly instead"
              .formatted(call));
    }
  }
}
