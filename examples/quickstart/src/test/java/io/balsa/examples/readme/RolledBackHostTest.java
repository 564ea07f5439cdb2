package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts a host over TCP from an old copy of its directory, made when it was the only host. Neither that copy nor its seeds name
 * the hosts that were added later.
 */
@Timeout(120)
@Tag("slow")
class RolledBackHostTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final List<Integer> ports = FreePorts.take(3);
  private final List<RaftServer> servers = new ArrayList<>();

  @TempDir private Path dir;
  private boolean usesTls;

  @AfterEach
  void closeAll() {
    servers.parallelStream().forEach(RaftServer::close);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void yieldsToTheHostsThatWereAddedLater(boolean tls) throws Exception {
    usesTls = tls;
    Certificates.write(dir, "n1", "n2", "n3");
    try (RaftServer alone = start(1, "n1")) {
      alone.admin().bootstrap();
      alone.admin().setReplicas(1);
      alone.admin().awaitReady(PATIENCE);
    }
    copy(dir.resolve("n1"), dir.resolve("image"));
    startOthers();
    RaftAdmin admin = start(1, "n1").admin();
    admin.addHost("n2", endpoint(2));
    admin.addHost("n3", endpoint(3));
    admin.setReplicas(3);
    admin.awaitReady(PATIENCE);
    closeAll();

    try (RaftServer rolledBack = start(1, "image")) {
      rolledBack.admin().awaitReady(PATIENCE); // It has begun a second history.
      startOthers();
      Await.until(
          "n1 has yielded",
          PATIENCE,
          () -> rolledBack.admin().status().pending().toString().contains("follow that history"));
      assertThat(Await.holds(Duration.ofSeconds(1), () -> rolledBack.whyNotReady().isEmpty()))
          .isFalse();
    }

    RaftServer refilled = start(1, "empty", 2);
    refilled.admin().awaitReady(PATIENCE);
    assertThat(refilled.admin().status().hosts()).hasSize(3);
  }

  private void startOthers() {
    List.of(2, 3).forEach(host -> start(host, "n" + host, 1));
  }

  private RaftServer start(int host, String directory, int... others) {
    String seeds =
        IntStream.concat(IntStream.of(host), IntStream.of(others))
            .mapToObj(seed -> "n" + seed + "=" + endpoint(seed))
            .collect(Collectors.joining(","));
    RaftServer server =
        RaftServer.builder("n" + host, dir.resolve(directory), seeds)
            .config(
                RaftConfig.builder()
                    .electionTimeout(Duration.ofMillis(300))
                    .heartbeatInterval(Duration.ofMillis(30))
                    .build())
            .network(usesTls ? tlsOf("n" + host) : new NettyNetwork())
            .refillEmptyDirectory()
            .start();
    servers.add(server);
    return server;
  }

  private NettyNetwork tlsOf(String name) {
    TlsSettings files =
        TlsSettings.builder()
            .certificate(dir.resolve(name + ".pem"), dir.resolve(name + ".key"))
            .trustedAuthorities(dir.resolve("ca.pem"))
            .build();
    return NettyNetwork.tls(ReloadingTls.load(files), PeerIdentity.commonName());
  }

  private String endpoint(int host) {
    return "127.0.0.1:" + ports.get(host - 1);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
