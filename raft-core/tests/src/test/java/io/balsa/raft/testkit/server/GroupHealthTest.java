package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.ClusterStatus.Health;
import io.balsa.raft.testkit.server.Servers.Counter;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A failure stays within its group, unless a restart has caused it. */
@Tag("slow")
final class GroupHealthTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  private void release(int version, Function<String, Counter> counterOnHost) {
    servers.settings =
        (host, builder) ->
            builder.groups(
                (name, directory) -> counterOnHost.apply(host).withVersion(version), version);
  }

  private void installTenants() {
    world.onLoggedFailure(failure -> {});
    servers.install();
    servers.admin().createGroup("bad");
    servers.admin().createGroup("good");
    servers.awaitReady();
  }

  private void sendNegative() {
    var _ = servers.client().group("bad").propose(Bytes.ofLong(-1));
    world.sleep(10 * World.SECOND);
  }

  private List<String> unready() {
    return Servers.FIRST.stream()
        .filter(host -> servers.server(host).whyNotReady().isPresent())
        .toList();
  }

  @Test
  void failedGroupBlocksNeitherAnUpgradeNorMoves() {
    release(1, host -> Counter.failingAtNegatives());
    installTenants();
    sendNegative();
    assertThat(servers.status("bad").health()).isEqualTo(Health.FAILED);
    assertThat(servers.status("good").health()).isEqualTo(Health.HEALTHY);
    assertThat(servers.server("n1").unhealthyGroups()).containsOnlyKeys("bad");
    assertThat(unready()).isEmpty();

    release(2, host -> Counter.failingAtNegatives());
    for (String host : Servers.FIRST) {
      servers.restart(host);
      world.sleep(5 * World.SECOND);
      servers.awaitReady();
      assertThat(unready()).isEmpty();
    }
    servers.admin().finalizeUpgrade();
    servers.grow("n4");
    assertThat(servers.status("good").versions().finalized()).isEqualTo(2);
    assertThat(servers.stored("n4")).isEqualTo(5);

    release(2, host -> new Counter());
    Servers.FIRST.forEach(servers::restart);
    assertThat(servers.add("bad", 0)).isEqualTo(-1);
    servers.awaitReady();
    assertThat(servers.admin().status().problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"3, true", "3, false", "1, true", "1, false"})
  void releaseThatBreaksAReplicaHaltsAtItsFirstHost(int replicas, boolean failsInReplay) {
    installTenants();
    servers.admin().setReplicas("bad", replicas);
    servers.awaitReady();
    servers.add("bad", failsInReplay ? -1 : 1);
    String first = servers.status("bad").places().get(0);

    release(0, host -> Counter.failingAtNegatives());
    servers.restart(first);
    world.sleep(5 * World.SECOND);
    sendNegative();

    assertThat(unready()).containsExactly(first);
    assertThatThrownBy(servers.admin()::finalizeUpgrade)
        .hasMessageContaining("bad on " + first + " has stopped");
  }

  @Test
  void oneStoppedReplicaCostsNoTrafficButWarnsBeforeARestart() {
    release(0, host -> host.equals("n2") ? Counter.failingAtNegatives() : new Counter());
    installTenants();
    sendNegative();

    assertThat(unready()).isEmpty();
    assertThat(servers.status("bad").health()).isEqualTo(Health.DEGRADED);
    assertThat(servers.admin().status().isReady()).isFalse();
  }

  @Test
  void earlierStopDoesNotExcuseAFaultyRelease() {
    release(0, host -> host.equals("n2") ? Counter.failingAtNegatives() : new Counter());
    installTenants();
    sendNegative();

    release(0, host -> Counter.failingAtNegatives());
    servers.restart("n1");
    world.sleep(10 * World.SECOND);

    assertThat(unready()).containsExactly("n1");
    assertThat(servers.admin().status().isReady()).isFalse();
  }

  @Test
  void replicaThatFailsOnArrivalLeavesItsHostReady() {
    release(0, host -> host.equals("n4") ? Counter.failingAtNegatives() : new Counter());
    installTenants();
    servers.add("bad", -1);
    servers.admin().setReplicas("bad", 4);
    servers.start("n4");
    servers.admin().addHost("n4", "n4");
    world.sleep(10 * World.SECOND);

    assertThat(servers.server("n4").unhealthyGroups()).containsOnlyKeys("bad");
    assertThat(servers.server("n4").whyNotReady()).isEmpty();
  }

  @Test
  void failedGroupHaltsTheReplacementOfDisks() {
    release(0, host -> Counter.failingAtNegatives());
    installTenants();
    sendNegative();
    servers.wipe("n1");
    world.sleep(20 * World.SECOND);

    assertThat(unready()).containsExactly("n1");
    assertThat(servers.admin().status().isReady()).isFalse();
  }
}
