package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The metrics that existing alert rules and dashboards for etcd read. */
@Timeout(120)
@Tag("slow")
final class MixinMetricsTest {
  private static final Pattern METRIC =
      Pattern.compile("\\b(balsa|etcd|grpc_server|jvm|process)_[a-z_]+");
  private static final String RTT = "etcd_network_peer_round_trip_time_seconds";

  /** Makes the members compare their states often, which is when they measure round-trip times. */
  private static final String FREQUENT_CHECKS = "--corrupt-check-time=50ms";

  private static final String LAX_REMOVAL = "--strict-reconfig-check=false";

  @Test
  void memberExposesAllMetricsOfEtcdsMixin(@TempDir Path dir) throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir, 2);
        KvServer first =
            KvServer.start(cluster.member(0).config("--metrics=extensive", FREQUENT_CHECKS));
        KvServer second =
            KvServer.start(
                cluster.member(1).config(FREQUENT_CHECKS, "--quota-backend-bytes=100000000"));
        MemberClient client = new MemberClient(cluster, 0)) {
      first.ready().get(30, TimeUnit.SECONDS);
      second.ready().get(30, TimeUnit.SECONDS);
      client.setQuota("key", 1 << 20);
      client.put("key", "value");
      URI metrics = URI.create(cluster.member(0).clientUrl() + "/metrics");
      cluster.await(() -> read(metrics).contains(RTT));
      cluster.await(() -> read(metrics).contains("\nbalsa_health_tolerated_failures 0"));
      cluster.await(() -> read(metrics).contains("cause=\"settings-differ\""));

      List<String> lines = read(metrics).lines().filter(line -> !line.startsWith("#")).toList();
      assertThat(lines.stream().map(line -> line.split("[{ ]")[0]))
          .containsAll(namesInMixin())
          .containsAll(namesIn("balsa-alerts.yaml"))
          .containsAll(namesIn("balsa-dashboard.json"));
      String peer = "\"" + MemberId.of(second.node().status().self()) + "\"";
      assertThat(figure(lines, RTT + "_count{To=" + peer + "}")).isPositive();
      assertThat(figure(lines, RTT + "_sum{To=" + peer + "}")).isBetween(1e-6, 30.0);
      assertThat(figure(lines, "etcd_network_peer_sent_bytes_total{To=" + peer + "}")).isPositive();
      assertThat(figure(lines, "etcd_network_peer_received_bytes_total{From=" + peer + "}"))
          .isPositive();
      assertThat(figure(lines, "etcd_disk_wal_fsync_duration_seconds_count")).isPositive();
      assertThat(figure(lines, "etcd_disk_backend_commit_duration_seconds_count")).isPositive();
      assertThat(figure(lines, "etcd_network_client_grpc_received_bytes_total"))
          .isGreaterThan("keyvalue".length());
    }
  }

  @Test
  void removedMemberLeavesNoSeries(@TempDir Path dir) throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir, 3);
        KvServer first = KvServer.start(cluster.member(0).config(LAX_REMOVAL));
        KvServer second = KvServer.start(cluster.member(1).config(LAX_REMOVAL));
        KvServer third = KvServer.start(cluster.member(2).config(LAX_REMOVAL))) {
      for (KvServer server : List.of(first, second, third)) {
        server.ready().get(30, TimeUnit.SECONDS);
      }
      MemberId removed = MemberId.of(third.node().status().self());
      URI metrics = URI.create(cluster.member(0).clientUrl() + "/metrics");
      cluster.await(() -> read(metrics).contains(RTT + "_count{To=\"" + removed));

      var request = MemberRemoveRequest.newBuilder().setID(removed.value()).build();
      cluster.member(0).client().cluster().memberRemove(request);

      cluster.await(() -> !read(metrics).contains(removed.toString()));
      assertThat(read(metrics)).contains(RTT + "_count");
    }
  }

  private static double figure(List<String> lines, String name) {
    return lines.stream()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
        .findFirst()
        .orElseThrow(() -> new AssertionError("no metric " + name));
  }

  private static String read(URI url) {
    try (var body = url.toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the names of all metrics in a file that operators load into their monitoring. */
  private static Set<String> namesIn(String file) throws IOException {
    String queries =
        Files.readAllLines(Path.of("../packaging/monitoring", file)).stream()
            .filter(line -> line.strip().matches("\"?expr\"?: .*"))
            .collect(Collectors.joining("\n"));
    Set<String> names = new TreeSet<>();
    METRIC.matcher(queries).results().forEach(found -> names.add(found.group()));
    assertThat(names).contains("balsa_health_finding");
    return names;
  }

  private static List<String> namesInMixin() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/etcd/mixin-metrics.txt")).stream()
        .filter(line -> !line.startsWith("#"))
        .toList();
  }
}
