package io.balsa.kv.server;

import io.balsa.kv.server.EtcdctlScript.Step;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code etcdctl make-mirror} between Balsa and etcd must behave as between two etcd clusters. See {@link EtcdctlTest}. */
@Timeout(180)
@Tag("slow")
final class EtcdctlMirrorTest {
  private static final Path SCRIPT = Path.of("src/test/resources/etcdctl-mirror/mirror.txt");

  @TempDir private Path dir;
  private final List<Step> steps = EtcdctlTest.read(SCRIPT);
  private final List<AutoCloseable> clusters = new ArrayList<>();

  @BeforeEach
  void needsEtcd() {
    TestClusters.assumeRecentEtcd();
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable cluster : clusters) {
      cluster.close();
    }
  }

  @Test
  void mirrorsBetweenBalsaClusters() throws Exception {
    List<List<String>> output = mirror("within-us", startBalsa("from"), startBalsa("to"));
    EtcdctlTest.compare(SCRIPT, steps, steps.stream().map(Step::etcdOutput).toList(), output);
  }

  @Test
  void mirrorsBetweenBalsaAndEtcd() throws Exception {
    String etcd = startEtcd("from");
    String otherEtcd = startEtcd("to");
    String us = startBalsa("us");
    List<List<String>> within = mirror("within-etcd", etcd, otherEtcd);
    EtcdctlTest.compare(SCRIPT, steps, within, mirror("to-us", etcd, us));
    EtcdctlTest.compare(SCRIPT, steps, within, mirror("to-etcd", us, etcd));
  }

  private String startBalsa(String name) throws Exception {
    Cluster cluster = TestClusters.start(dir.resolve("ours-" + name), 1);
    clusters.add(cluster);
    return "127.0.0.1:" + cluster.member(0).clientPort();
  }

  private String startEtcd(String name) throws Exception {
    Cluster cluster = TestClusters.etcd(dir.resolve("etcd-" + name), 1, List.of());
    clusters.add(cluster);
    return cluster.member(0).endpoint();
  }

  /** Mirrors a prefix that no other mirror of these clusters uses. */
  private List<List<String>> mirror(String prefix, String from, String to) throws Exception {
    Path directory = Files.createDirectories(dir.resolve("ctl-" + prefix));
    try (EtcdctlRunner side = new EtcdctlRunner(directory, 1, from)) {
      side.define("prefix", prefix);
      side.define("dest", to);
      return EtcdctlTest.runAll(side, steps);
    }
  }
}
