package io.balsa.examples.chaos.cluster;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.recipes.ReplicatedCounter;
import io.balsa.raft.recipes.ReplicatedLocks;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.server.AdminService;
import io.balsa.raft.testkit.zoo.PatchCompiler;
import io.balsa.raft.testkit.zoo.PlantedBug;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/** An application of the library that serves locks. It takes its addresses from the store's flags, so the harness can run it. */
public final class LockServer {
  public static final Duration TTL = Duration.ofSeconds(4);

  private LockServer() {}

  public static ReplicatedLocks addLocks(ReplicatedObjects objects) {
    return objects.addLocks("locks", TTL);
  }

  /** Returns the endpoint by which the members know this one. Only they can resolve it. */
  public static String endpoint(ClusterMember member) {
    return member.peerUrl().replace("http://", "");
  }

  /** @param bug one of the simulator's planted bugs, or empty */
  public static ServerProgram program(String bug, Path runDir) {
    Path patched = runDir.resolve("patched");
    if (!bug.isEmpty()) {
      for (var type : PatchCompiler.compile(PlantedBug.named(bug)).entrySet()) {
        Path file = patched.resolve(type.getKey().replace('.', '/') + ".class");
        Trees.create(file.resolveSibling(""));
        var unused = Trees.unchecked(() -> Files.write(file, type.getValue()));
      }
    }
    String script =
        """
        exec "$0/bin/java" -Xmx64m -XX:+ExitOnOutOfMemoryError -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
          -Dlogback.configurationFile=io/balsa/kv/testkit/logback.xml $JAVA_OPTS -cp "$@"
        """;
    String home = System.getProperty("java.home");
    String classPath = patched + ":" + System.getProperty("java.class.path");
    return new ServerProgram(
        List.of("sh", "-c", script, home, classPath, LockServer.class.getName()), Map.of());
  }

  public static void main(String[] args) throws IOException {
    NodeId self = NodeId.of(flag(args, "--name="));
    Path data = Path.of(flag(args, "--data-dir="));
    var peers =
        NettyTransport.parseAddresses(flag(args, "--initial-cluster=").replace("http://", ""));
    ReplicatedObjects objects = new ReplicatedObjects();
    var unused = addLocks(objects);
    ReplicatedCounter probes = objects.addCounter("probes");
    objects.setSessionTtl(TTL);
    RaftNode<?> node =
        objects.start(
            RaftNode.builder(self, objects)
                .config(RaftConfig.builder().snapshotEveryEntries(600).keepEntries(150).build())
                .initialVoters(peers.keySet())
                .transport(NettyTransport.between(self, peers))
                .logStore(FileLogStore.at(data.resolve("log")))
                .snapshotStore(FileSnapshotStore.at(data.resolve("snapshots"))));
    node.bindToProcess();
    ClientService clients = ClientService.on(node.transport());
    clients.administration(AdminService.of(node, certificate -> true));
    objects.serve(clients);

    URI url = URI.create(flag(args, "--listen-client-urls="));
    HttpServer http = HttpServer.create(new InetSocketAddress(url.getHost(), url.getPort()), 0);
    http.createContext("/health", call -> respond(call, probes.add(1).join() > 0));
    http.createContext("/leader", call -> respond(call, node.status().isLeader()));
    http.setExecutor(Executors.newCachedThreadPool());
    http.start();
  }

  private static String flag(String[] args, String prefix) {
    Stream<String> given = Stream.of(args).filter(arg -> arg.startsWith(prefix));
    return given.findFirst().orElseThrow().substring(prefix.length());
  }

  private static void respond(HttpExchange call, boolean answer) throws IOException {
    try (call) {
      call.sendResponseHeaders(answer ? 200 : 503, 0);
      call.getResponseBody().write(("\"" + answer + "\"").getBytes(StandardCharsets.UTF_8));
    }
  }
}
