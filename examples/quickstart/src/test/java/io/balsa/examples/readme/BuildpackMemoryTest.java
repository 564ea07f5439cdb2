package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Buildpacks allow 10 MiB of direct memory. Here, three hosts and a remote client share that, and handle the largest commands. */
@Tag("long")
final class BuildpackMemoryTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String VALUE = "x".repeat(8_000_000);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largestCommandsStopNoHost(boolean hasTls, @TempDir Path dir) throws Exception {
    if (hasTls) {
      Certificates.write(dir, "n1", "n2", "n3", "client");
    }
    String seeds =
        "n1=127.0.0.1:%d,n2=127.0.0.1:%d,n3=127.0.0.1:%d".formatted(FreePorts.take(3).toArray());
    Path output = dir.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:MaxDirectMemorySize=10M",
                "-XX:+DisableExplicitGC",
                "-Xmx1g",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                Cluster.class.getName(),
                dir.toString(),
                seeds)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasEnded = process.waitFor(3, TimeUnit.MINUTES);
      String printed = Files.readString(output);
      assertThat(hasEnded && process.exitValue() == 0).as(printed).isTrue();
      assertThat(printed).doesNotContain("OutOf");
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  /** The process under test. Uses TLS if its directory has certificates. */
  record Cluster(Path dir, String seeds) {
    static void main(String[] args) {
      try {
        new Cluster(Path.of(args[0]), args[1]).run();
        Runtime.getRuntime().halt(0);
      } catch (Exception | Error e) {
        System.out.println(e);
        Runtime.getRuntime().halt(1);
      }
    }

    private void run() throws Exception {
      List<RaftServer> servers = new ArrayList<>(List.of(start("n1"), start("n2"), start("n3")));
      servers.getFirst().admin().bootstrap();
      servers.getFirst().admin().awaitReady(PATIENCE);
      RaftClient client =
          RaftClient.builder(seeds).network(network("client")).timeout(PATIENCE).connect();
      var map = ReplicatedMap.of(client.group("map"), String.class, String.class);
      CompletableFuture<Integer> event = new CompletableFuture<>();
      CompletableFuture<Boolean> subscribed = new CompletableFuture<>();
      var _ =
          client
              .group("map")
              .events()
              .prefix(Bytes.EMPTY)
              .subscribe(
                  each -> event.complete(each.value().size()), () -> subscribed.complete(true));
      subscribed.join();

      assertThat(map.put("a", VALUE).join()).isEmpty();
      assertThat(event.get(1, TimeUnit.MINUTES)).isGreaterThanOrEqualTo(VALUE.length());
      servers.removeLast().close();
      assertThat(map.put("a", VALUE).join().orElseThrow().length()).isEqualTo(VALUE.length());
      servers.add(start("n3")); // It reads its log, and catches up.
      servers.getFirst().admin().awaitReady(PATIENCE);
      servers.getFirst().admin().snapshot("map");
      IntStream.range(0, 3)
          .mapToObj(_ -> map.get(ReadMode.LINEARIZABLE, "a"))
          .toList()
          .forEach(
              read -> assertThat(read.join().orElseThrow().length()).isEqualTo(VALUE.length()));

      assertThat(servers).noneMatch(server -> server.stopped().isDone());
    }

    private RaftServer start(String name) {
      RaftServer server =
          RaftServer.builder(name, dir.resolve(name), seeds)
              .network(network(name))
              .timeout(PATIENCE)
              .archive(dir.resolve("archive"))
              .group("map", ReplicatedMap.hosting(String.class, String.class))
              .start();
      var _ =
          server
              .stopped()
              .exceptionally(failure -> {
                System.out.println(name + " has stopped: " + failure);
                Runtime.getRuntime().halt(1);
                return null;
              });
      return server;
    }

    private NettyNetwork network(String name) {
      if (Files.notExists(dir.resolve("ca.pem"))) {
        return new NettyNetwork();
      }
      TlsSettings settings =
          TlsSettings.builder()
              .certificate(dir.resolve(name + ".pem"), dir.resolve(name + ".key"))
              .trustedAuthorities(dir.resolve("ca.pem"))
              .build();
      return NettyNetwork.tls(ReloadingTls.load(settings), PeerIdentity.commonName());
    }
  }
}
