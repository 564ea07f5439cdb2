package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.spi.Transport.ClientHandler;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.transport.netty.tls.TlsContexts;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Connects a client to hosts with a {@link NettyTransport}. Uses one I/O thread, and one connection per host. Thread-safe. */
final class NettyDialer implements Dialer {
  private static final long RECONNECT_MILLIS = 100;

  private final Optional<TlsContexts> tls;
  private final Plaintext plaintext;
  private final long clusterId;
  private final SocketTypes sockets = SocketTypes.best();
  private final EventLoop loop =
      sockets.eventLoops(1, new DefaultThreadFactory("balsa-dialer", true)).next();
  private final AddressLookup lookup = new AddressLookup("balsa-lookup", InetAddress::getByName);

  // The following fields belong to the event loop.
  private final Map<String, DialedConnection> connections = new HashMap<>();
  private boolean isClosed;

  /** @param clusterId the {@link NettyTransportBuilder#clusterId} of the hosts. Other hosts refuse the dialer */
  NettyDialer(long clusterId, Optional<TlsContexts> tls, Plaintext plaintext) {
    this.tls = tls;
    this.plaintext = tls.isPresent() ? Plaintext.ANYWHERE : plaintext;
    this.clusterId = clusterId;
  }

  @Override
  public void checkEndpoint(String endpoint) {
    for (Address address : Endpoint.addresses(endpoint)) {
      if (plaintext == Plaintext.LOOPBACK && address.socket() instanceof InetSocketAddress tcp) {
        plaintext.check(address, new InetSocketAddress(tcp.getHostString(), tcp.getPort()));
      }
    }
  }

  @Override
  public CompletableFuture<Bytes> request(String endpoint, Bytes request, Duration timeout) {
    if (request.size() > ClientHandler.BYTES_MAX) {
      return CompletableFuture.failedFuture(new ConnectException("the request exceeds 16 MiB"));
    }
    CompletableFuture<Bytes> response = new CompletableFuture<>();
    try {
      loop.execute(() ->
          connections
              .computeIfAbsent(endpoint, this::dial)
              .request(request, response, timeout, loop));
    } catch (RejectedExecutionException e) {
      response.completeExceptionally(new ConnectException("the dialer is closed"));
    }
    return response;
  }

  @Override
  public synchronized void disconnect(String endpoint) {
    if (!loop.isShuttingDown()) {
      loop.execute(() ->
          Optional.ofNullable(connections.get(endpoint))
              .ifPresent(open -> open.end("disconnected")));
    }
  }

  private DialedConnection dial(String endpoint) {
    DialedConnection connection = new DialedConnection(clusterId);
    List<Address> addresses = Endpoint.find(endpoint).orElse(List.of());
    if (isClosed || addresses.isEmpty()) {
      connection.end(isClosed ? "the dialer is closed" : "the endpoint isn't host:port");
      return connection;
    }
    after(DialedConnection.SILENCE_MAX.toMillis(), connection::onHandshakeTimeout);
    var _ =
        connection
            .ended()
            .thenRun(() -> after(RECONNECT_MILLIS, () -> connections.remove(endpoint)));
    Address address = addresses.get(ThreadLocalRandom.current().nextInt(addresses.size()));
    connect(address, frames -> connection, connection.ended(), connection::onConnectFailure);
    return connection;
  }

  /** Resolves the address and opens a connection, which is closed when {@code end} completes normally, or with the dialer. */
  void connect(
      Address address,
      Function<FrameDecoder, ChannelHandler> handler,
      CompletableFuture<?> end,
      Consumer<Throwable> onFailure) {
    Future<SocketAddress> found = lookup.lookUp(address.socket(), loop);
    found.addListener(resolved -> {
      if (!found.isSuccess()) {
        onFailure.accept(found.cause());
        return;
      }
      Optional<InvalidConfigException> refusal = plaintext.refusal(address, found.getNow());
      if (refusal.isPresent()) {
        onFailure.accept(refusal.get());
      } else if (!end.isDone()) {
        Encryption encryption = Encryption.ofOutbound(tls, address.serverName());
        ChannelFuture attempt =
            sockets
                .connecting(loop, found.getNow())
                .handler(ConnectionPipeline.endingWith(encryption, handler))
                .connect();
        var _ = end.thenRun(() -> ConnectionPipeline.close(attempt.channel()));
        attempt.addListener(connected -> {
          if (!connected.isSuccess()) {
            onFailure.accept(connected.cause());
          }
        });
      }
    });
  }

  /** Runs a task on the event loop after a delay, unless the dialer is closed first. */
  void after(long millis, Runnable task) {
    var _ = loop.schedule(task, millis, TimeUnit.MILLISECONDS);
  }

  @Override
  public synchronized void close() {
    if (!loop.isShuttingDown()) {
      loop.execute(() -> {
        isClosed = true;
        connections.values().forEach(connection -> connection.end("the dialer is closed"));
        lookup.close();
      });
      var _ = loop.parent().shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }
}
