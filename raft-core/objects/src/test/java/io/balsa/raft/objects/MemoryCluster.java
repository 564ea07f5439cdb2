package io.balsa.raft.objects;

import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A ready cluster with real threads and without sockets. Its hosts are named n0, n1 and so on. */
final class MemoryCluster implements AutoCloseable {
  private final MemoryNetwork network = new MemoryNetwork();
  private final List<RaftServer> servers = new ArrayList<>();

  MemoryCluster(int hosts, Path dir, Consumer<RaftServer.Builder> settings) {
    List<String> names = IntStream.range(0, hosts).mapToObj(i -> "n" + i).toList();
    String seeds = names.stream().map(name -> name + "=" + name).collect(Collectors.joining(","));
    for (String name : names) {
      RaftServer.Builder builder =
          RaftServer.builder(name, dir.resolve(name), seeds)
              .network(network)
              .logStore(path -> new MemoryLogStore());
      settings.accept(builder);
      servers.add(builder.start());
    }
    server(0).admin().bootstrap();
    server(0).admin().awaitReady(Duration.ofMinutes(1));
  }

  RaftServer server(int i) {
    return servers.get(i);
  }

  /** Returns the builder of a client, whose dialer can be wrapped to inject faults. */
  RaftClient.Builder client(UnaryOperator<Dialer> faults) {
    return RaftClient.builder("n0")
        .network(
            new Transport.Network() {
              @Override
              public Transport transport(NodeId self, String endpoint) {
                throw new UnsupportedOperationException();
              }

              @Override
              public Dialer dialer() {
                return faults.apply(network.dialer());
              }
            });
  }

  @Override
  public void close() {
    servers.forEach(RaftServer::close);
  }
}
