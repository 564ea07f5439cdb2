package io.balsa.raft.testkit.world;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Transport.Client;
import io.balsa.raft.spi.Transport.ClientHandler;
import io.balsa.raft.spi.Transport.Dialer;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A client's dialer on the simulated network, where endpoints are the names of hosts. Each request has its own connection. */
public record SimDialer(SimNetwork network, SimProcess process) implements Dialer {
  @Override
  public CompletableFuture<Bytes> request(String endpoint, Bytes request, Duration timeout) {
    SimTransport host = network.transports.get(endpoint);
    ClientHandler handler = host != null && host.isOpen() ? host.clients : null;
    if (host == null || handler == null) {
      return CompletableFuture.failedFuture(new NoListenerException("connection refused"));
    }
    CompletableFuture<Bytes> response = new CompletableFuture<>();
    Runnable fail = () -> response.completeExceptionally(new IOException("no response"));
    SimConnection connection = new SimConnection(network, process, host.process, fail, () -> {});
    var timer = process.io.schedule(timeout, fail);
    connection.toServer(() -> {
      var _ =
          handler
              .handle(Client.UNKNOWN, request)
              .whenComplete((body, failure) -> {
                boolean isLost =
                    !network.isCalm() && network.random.nextDouble() < network.quality().drop();
                connection.toClient(
                    isLost || failure != null ? fail : () -> response.complete(body));
              });
    });
    var _ =
        response.whenComplete((body, failure) -> {
          timer.cancel();
          connection.close();
        });
    return response;
  }
}
