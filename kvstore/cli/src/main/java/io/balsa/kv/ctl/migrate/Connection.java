package io.balsa.kv.ctl.migrate;

import io.grpc.Channel;
import io.grpc.ManagedChannel;

/**
 * A connection to a member.
 *
 * @param calls a channel that adds the user's token to each call
 */
public record Connection(ManagedChannel transport, Channel calls) implements AutoCloseable {

  /** Connects to the member at a client URL. */
  @FunctionalInterface
  public interface Connector {
    Connection connect(String url);
  }

  @Override
  public void close() {
    transport.shutdownNow();
  }
}
