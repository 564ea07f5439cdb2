package io.balsa.kv.daemon.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.MemberClient;
import io.balsa.kv.server.TestClusters;
import io.balsa.kv.server.config.ClusterDiscovery.Self;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
final class RegistryDiscoveryTest {

  @Test
  void membersFindEachOtherThroughRegistry(@TempDir Path dir) throws Exception {
    try (Cluster registry = TestClusters.stopped(dir, 1)) {
      registry.member(0).start();
      String endpoint = registry.member(0).config().urls().listenClient().get(0).toString();
      assertThatThrownBy(() -> discover(endpoint, "a"))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("etcdctl put /_etcd/registry/blue/_config/size 3");
      try (MemberClient client = new MemberClient(registry, 0)) {
        client.put("/_etcd/registry/blue/_config/size", "3");
      }
      List<CompletableFuture<InitialCluster>> members =
          List.of("a", "b", "c").stream()
              .map(name -> CompletableFuture.supplyAsync(() -> discover(endpoint, name)))
              .toList();
      for (CompletableFuture<InitialCluster> member : members) {
        InitialCluster found = member.get(30, TimeUnit.SECONDS);
        assertThat(found.peerUrls()).containsOnlyKeys("a", "b", "c");
        assertThat(found.token()).isEqualTo("token");
      }
      assertThat(discover(endpoint, "a").peerUrls()).as("an interrupted start").hasSize(3);
      assertThatThrownBy(() -> discover(endpoint, "d"))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("already has its 3 initial members");
    }
  }

  private static InitialCluster discover(String endpoint, String name) {
    RegistrySettings settings =
        new RegistrySettings(
            List.of("127.0.0.1:1", endpoint), // The first endpoint is down.
            false,
            TlsSettings.builder().build(),
            Optional.empty(),
            Duration.ofSeconds(2),
            Duration.ofSeconds(5));
    URI peerUrl = URI.create("http://" + name + ".test:2380");
    return new RegistryDiscovery(settings, "blue")
        .discover(new Self(name, List.of(peerUrl), "token"));
  }
}
