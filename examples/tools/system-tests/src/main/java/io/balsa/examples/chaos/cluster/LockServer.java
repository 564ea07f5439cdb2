package io.balsa.examples.chaos.cluster;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.spi.Transport.Network;
import io.balsa.raft.testkit.zoo.PatchCompiler;
import io.balsa.raft.testkit.zoo.PlantedBug;
import io.balsa.raft.transport.netty.NettyNetwork;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** An application of the library that serves locks. It takes its addresses from the store's flags, so the harness can run it. */
public final class LockServer {
  public static final Duration TTL = Duration.ofSeconds(4);

  @Option(names = "--name", required = true)
  private String name = "";

  @Option(names = "--data-dir", required = true)
  private Path dataDir = Path.of("");

  @Option(names = "--initial-cluster", required = true)
  private String initialCluster = "";

  @Option(names = "--listen-client-urls", required = true)
  private String clientUrl = "";

  private LockServer() {}

  /** Returns a client that sends its requests through the dialer, which it doesn't close. */
  public static RaftClient connect(Collection<String> endpoints, Dialer dialer) {
    Network network =
        new Network() {
          @Override
          public Transport transport(NodeId self, String endpoint) {
            throw new UnsupportedOperationException("only for clients");
          }

          @Override
          public Dialer dialer() {
            return dialer::request;
          }
        };
    return RaftClient.builder(String.join(",", endpoints))
        .network(network)
        .timeout(Startup.PATIENCE)
        .connect();
  }

  /** Starts the members, and makes a cluster of them. */
  public static void install(Cluster cluster) {
    Map<String, String> ports = new HashMap<>();
    for (ClusterMember member : cluster.members()) {
      member.launch();
      ports.put(endpoint(member), FreePorts.HOST + ":" + member.peerPort());
    }
    try (Dialer dialer = new NettyNetwork().dialer();
        RaftClient client =
            connect(
                ports.keySet(),
                (to, body, timeout) -> dialer.request(ports.getOrDefault(to, to), body, timeout))) {
      client.admin().bootstrap();
    }
    cluster.awaitReady(cluster.members());
  }

  /** Returns the endpoint under which the other members know this member. Only members can resolve it. */
  public static String endpoint(ClusterMember member) {
    return member.peerUrl().replace("http://", "");
  }

  /** @param bug a planted bug, which is compiled into the directory */
  public static ServerProgram program(Optional<PlantedBug> bug, Path dir) {
    String patched = bug.map(edits -> PatchCompiler.compileInto(dir, edits) + ":").orElse("");
    String script =
        """
        exec "$0/bin/java" -Xmx64m -XX:+ExitOnOutOfMemoryError -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
          -Dlogback.configurationFile=io/balsa/kv/testkit/logback.xml $JAVA_OPTS -cp "$@"
        """;
    String home = System.getProperty("java.home");
    String classPath = patched + System.getProperty("java.class.path");
    return new ServerProgram(
        List.of("sh", "-c", script, home, classPath, LockServer.class.getName()), Map.of());
  }

  public static void main(String[] args) throws IOException {
    LockServer program = new LockServer();
    // The harness passes the flags of a store, and overrides some by repeating them.
    new CommandLine(program)
        .setUnmatchedArgumentsAllowed(true)
        .setOverwrittenOptionsAllowed(true)
        .parseArgs(args);
    program.serve();
  }

  private void serve() throws IOException {
    String seeds = initialCluster.replace("http://", "");
    AtomicBoolean isLeader = new AtomicBoolean();
    RaftServer server =
        RaftServer.builder(name, dataDir, seeds)
            .replicas(seeds.split(",", -1).length)
            .config(
                RaftConfig.builder()
                    .refillEmptyDirectory(true)
                    .snapshotEveryEntries(600)
                    .keepEntries(150)
                    .build())
            .sessionTtl(TTL)
            .allowAdministration(certificate -> true)
            .onOpen((locks, node) -> { // the only group
              node.addListener(status -> isLeader.set(status.isLeader()));
              node.onFailure(failure -> System.exit(1));
            })
            .start();
    var _ = server.stopped().exceptionallyAsync(LockServer::exit);
    Runtime.getRuntime().addShutdownHook(new Thread(server::close));

    URI url = URI.create(clientUrl);
    HttpServer http = HttpServer.create(new InetSocketAddress(url.getHost(), url.getPort()), 0);
    http.createContext(
        "/health", call -> respond(call, server.whyNotReady().isEmpty() && grantsLock(server)));
    http.createContext("/leader", call -> respond(call, isLeader.get()));
    http.setExecutor(Executors.newCachedThreadPool());
    http.start();
  }

  private static @Nullable Void exit(Throwable failure) {
    System.exit(1);
    return null;
  }

  private static boolean grantsLock(RaftServer server) {
    Optional<LockHold> hold =
        server.locks().withTtl(TTL).tryAcquire("probe-" + UUID.randomUUID(), Duration.ZERO).join();
    hold.ifPresent(LockHold::close);
    return hold.isPresent();
  }

  private static void respond(HttpExchange call, boolean answer) throws IOException {
    try (call) {
      call.sendResponseHeaders(answer ? 200 : 503, 0);
      call.getResponseBody().write(("\"" + answer + "\"").getBytes(StandardCharsets.UTF_8));
    }
  }
}
