package io.balsa.examples.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.examples.shards.ShardedStore.Shard;
import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SimDurableWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.Simulator;
import io.balsa.raft.transport.netty.NettyDialer;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class ShardedStoreTest {
  // example:shard-simulation
  @Test
  void shardSurvivesCrashesAndPartitions() {
    var workload =
        SimDurableWorkload.withSessions(
            Shard::new,
            ResultCodec.LONG,
            (random, number) -> Shard.command("account" + random.nextInt(5), number));
    RunScope brief = RunScope.FULL.withFaults(Duration.ofSeconds(2)).withClientsMax(1);
    Simulator.run(1, SimOptions.of(workload).within(brief));
  }

  // example:end

  @Test
  void balanceSurvivesAMoveAndALostMajority(@TempDir Path dir) {
    List<Integer> ports = FreePorts.take(2);
    String a = "127.0.0.1:" + ports.get(0);
    String b = "127.0.0.1:" + ports.get(1);
    try (var n2 = ShardedStore.serve(NodeId.of("n2"), b, "n1=" + a, dir.resolve("n2"))) {
      try (var n1 = ShardedStore.serve(NodeId.of("n1"), a, "n1=" + a, dir.resolve("n1"))) {
        assertThat(ShardedStore.run("add", a, "a", "5")).isEqualTo("5"); // in group 1
        ShardedStore.run("admin", a, "move", "1", "n1", b);
        assertThat(n1.nodes()).hasSize(15);
        assertThat(n2.nodes()).containsOnlyKeys(GroupId.of(1));
        assertThat(dir.resolve("n1/state/g1")).doesNotExist();
        ShardedStore.run("admin", b, "add", "1", a);
      }
      ShardedStore.run("admin", b, "recover", "1", "n1");
      assertThat(ShardedStore.run("get", b, "a")).isEqualTo("5");
    }
  }

  @Test
  void malformedEndpointsAreRefused() {
    String seed = "127.0.0.1:" + FreePorts.take(1).get(0);
    assertThatThrownBy(() -> ShardedStore.connect("n1=" + seed))
        .hasMessageContaining("must have the form host:port");
    assertThatThrownBy(() -> ShardedStore.run("admin", seed, "move", "3", "n1", "n4"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("must have the form host:port");
  }

  @Test
  void onlyTheAllowedCertificateAdministers(@TempDir Path dir) {
    var ca = new CertificateAuthority(dir, "ca");
    NodeId self = NodeId.of("n1");
    String endpoint = "127.0.0.1:" + FreePorts.take(1).get(0);
    var transport =
        NettyTransport.builder(self)
            .peer(self, endpoint)
            .tls(tls(ca, "n1"))
            .peerIdentity(PeerIdentity.commonName());
    try (var server =
            RaftServer.builder(
                    self, dir.resolve("data"), (group, state) -> new Shard(state), ResultCodec.LONG)
                .transport(transport.build())
                .allowAdministration(
                    client ->
                        client.flatMap(CertificateNames::commonName).orElse("").equals("admin"))
                .start();
        var admin = RaftClient.connect(NettyDialer.tls(tls(ca, "admin")), endpoint);
        var app = RaftClient.connect(NettyDialer.tls(tls(ca, "app")), endpoint)) {
      RaftAdmin.of(admin).createGroup(GroupId.DEFAULT, List.of(endpoint));
      assertThatThrownBy(() -> app.administer(endpoint, Bytes.EMPTY, app.timeout()).join())
          .hasMessageContaining("doesn't allow administration");
      assertThat(server.nodes()).hasSize(1);
    }
  }

  private static ReloadingTls tls(CertificateAuthority ca, String name) {
    var own = ca.issue(name);
    return ReloadingTls.load(
        TlsSettings.builder()
            .certificate(own.certificate(), own.key())
            .trustedAuthorities(ca.certificate())
            .build());
  }
}
