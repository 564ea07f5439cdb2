package io.balsa.kv.rpc;

import io.grpc.Attributes;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The event loop of a call's connection. This thread writes the response in any case, so a short read that runs on it
 * needs no other thread. Stateless.
 */
public final class ConnectionLoop {
  private static final Attributes.Key<Executor> LOOP = Attributes.Key.create("event loop");

  private ConnectionLoop() {}

  /** Returns the attributes of a new connection with its event loop. */
  public static Attributes addTo(Attributes connection, Executor loop) {
    return connection.toBuilder().set(LOOP, loop).build();
  }

  /** Returns the event loop, or null for the in-process transport. */
  public static @Nullable Executor of(Attributes connection) {
    return connection.get(LOOP);
  }
}
