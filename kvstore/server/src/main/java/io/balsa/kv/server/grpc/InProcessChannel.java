package io.balsa.kv.server.grpc;

import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.rpc.ClientMemory;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A channel to this member's own services, without a socket. Thread-safe. */
public final class InProcessChannel implements AutoCloseable {
  private final Dispatcher dispatcher;
  private final Executor callbacks;
  private final InProcessMonitor monitor = new InProcessMonitor();

  // The in-process server and its channel. Guarded by this. Created on demand, because most members
  // never need them.
  private @Nullable Server server;
  private @Nullable ManagedChannel channel;
  private boolean isClosed;

  /** @param callbacks the executor for the callbacks of calls */
  public InProcessChannel(Dispatcher dispatcher, Executor callbacks) {
    this.dispatcher = dispatcher;
    this.callbacks = callbacks;
  }

  /** Returns the channel, or empty after {@link #close}. The first time takes too long for an event loop. */
  public synchronized Optional<Channel> open() {
    if (channel == null && !isClosed) {
      String name = InProcessServerBuilder.generateName();
      InProcessServerBuilder builder =
          InProcessServerBuilder.forName(name)
              .directExecutor()
              .intercept(monitor)
              .addServices(GrpcServices.of(dispatcher));
      try {
        server = builder.build().start();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      channel = InProcessChannelBuilder.forName(name).executor(callbacks).build();
    }
    return Optional.ofNullable(channel);
  }

  /** Ends the streams that make no progress, if others need their memory. Must be called at regular intervals. */
  public void checkProgress(ClientMemory memory) {
    monitor.checkProgress(memory);
  }

  /** Cancels all calls. Idempotent. */
  @Override
  public synchronized void close() {
    isClosed = true;
    if (channel != null) {
      channel.shutdownNow();
    }
    if (server != null) {
      server.shutdownNow();
    }
  }
}
