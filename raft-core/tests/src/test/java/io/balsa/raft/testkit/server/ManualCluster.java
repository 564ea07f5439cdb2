package io.balsa.raft.testkit.server;

import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Servers and clients in virtual time, on a network without delays. Unlike {@link Servers}, they stop gracefully. */
final class ManualCluster {
  final ManualRuntime runtime = new ManualRuntime(1);
  final MemoryNetwork network = new MemoryNetwork(runtime);
  final Map<String, RaftServer> servers = new TreeMap<>();

  private final Map<String, MemoryDisk> disks = new TreeMap<>();
  private final Map<List<String>, RaftNode<?>> nodes = new HashMap<>();
  private String seeds = "";

  /** Starts and bootstraps a cluster. */
  void install(Consumer<RaftServer.Builder> settings, String... hosts) {
    seeds = Stream.of(hosts).map(host -> host + "=" + host).collect(Collectors.joining(","));
    Stream.of(hosts).forEach(host -> start(host, settings));
    server(hosts[0]).admin().bootstrap();
    awaitReady(hosts[0]);
  }

  void awaitReady(String host) {
    server(host).admin().awaitReady(Servers.PATIENCE);
  }

  /** Starts a host, or restarts it on its disk. */
  RaftServer start(String host, Consumer<RaftServer.Builder> settings) {
    stop(host);
    MemoryDisk disk = disks.computeIfAbsent(host, any -> new MemoryDisk());
    RaftServer.Builder builder =
        RaftServer.builder(
                host, Servers.DATA, (seeds.isEmpty() ? "" : seeds + ",") + host + "=" + host)
            .network(network)
            .environment(runtime, disk)
            .logStore(path -> FileLogStore.on(disk, path, 64 << 10))
            .onOpen((group, node) -> nodes.put(List.of(host, group), node));
    settings.accept(builder);
    servers.put(host, builder.start());
    return server(host);
  }

  void stop(String host) {
    Optional.ofNullable(servers.remove(host)).ifPresent(RaftServer::close);
  }

  /** Stops a host, and empties its disk. */
  void discard(String host) {
    stop(host);
    disks.remove(host);
    nodes.keySet().removeIf(key -> key.get(0).equals(host));
  }

  RaftServer server(String host) {
    return Objects.requireNonNull(servers.get(host));
  }

  /** Returns the latest replica of a group on a host. */
  @SuppressWarnings("unchecked") // All groups of a server have sessions.
  RaftNode<SessionResult<Bytes>> node(String host, String group) {
    return (RaftNode<SessionResult<Bytes>>) Objects.requireNonNull(nodes.get(List.of(host, group)));
  }

  RaftClient connect(String seed) {
    return connect(seed, network.dialer());
  }

  /** Connects a client through a dialer with faults. */
  RaftClient connect(String seed, Dialer dialer) {
    Transport.Network faulty =
        new Transport.Network() {
          @Override
          public Transport transport(NodeId self, String endpoint) {
            throw new UnsupportedOperationException();
          }

          @Override
          public Dialer dialer() {
            return dialer;
          }
        };
    return RaftClient.builder(seed).network(faulty).runtime(runtime).connect();
  }
}
