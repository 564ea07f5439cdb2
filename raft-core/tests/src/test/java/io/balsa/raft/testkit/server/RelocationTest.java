package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Directories that start at other endpoints. */
@Tag("slow")
final class RelocationTest {
  private static final String OLD = "n1=n1,n2=n2,n3=n3";
  private static final String NEW = "n1=n1x,n2=n2x,n3=n3x";

  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  private void installAndCopy() {
    servers.install();
    FIRST.forEach(host -> servers.disk(host + "x").restore(servers.disk(host).copy()));
    servers.seeds = NEW;
  }

  private RaftClient startCopies(Consumer<RaftServer.Builder> declaration) {
    servers.settings = (host, builder) -> declaration.accept(builder);
    FIRST.forEach(host -> servers.start(host, host + "x"));
    RaftClient client = servers.connect("n1x");
    client.admin().awaitReady(Servers.PATIENCE);
    return client;
  }

  private long add(RaftService service, long amount) {
    return world.join(service.group("a").propose(Bytes.ofLong(amount))).getLong(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void allHostsMoveAtOnce(boolean hasListOfHosts) {
    installAndCopy();
    servers.crash("n1", "n2", "n3");

    RaftClient client =
        startCopies(builder -> (hasListOfHosts ? builder.hosts(NEW) : builder).movedFrom(OLD));

    assertThat(add(client, 1)).isEqualTo(1001);
    assertThat(client.admin().status().hosts())
        .map(ClusterStatus.Host::endpoint)
        .containsExactly("n1x", "n2x", "n3x");
    assertThat(servers.server("n1x").whyNotReady()).isEmpty();
  }

  @Test
  void oneHostMovesWhileTheOthersKeepTheirSeeds() {
    installAndCopy();
    servers.crash("n3");
    servers.seeds = "n1=n1,n2=n2";
    servers.settings = (host, builder) -> builder.movedFrom("n3");

    servers.start("n3", "n3x");
    servers.awaitReady();

    servers.crash("n1");
    assertThat(servers.sums()).containsOnly(1000L);
  }

  @Test
  void statusNamesAnEmptyProcessAtTheFormerEndpointOfANeededVoter() {
    installAndCopy();
    servers.seeds = OLD;
    servers.wipe("n3");
    servers.crash("n2");
    world.sleep(5 * World.SECOND);
    servers.seeds = "n1=n1,n2=n2";
    servers.settings = (host, builder) -> builder.movedFrom("n3");
    servers.start("n3", "n3x");
    world.sleep(10 * World.SECOND);
    RaftClient client = servers.connect("n3x,n3");

    assertThat(client.admin().status().pending())
        .contains("two processes answer as n3, and the one at n3 has no data. Stop it");

    servers.crash("n3");
    assertThat(add(client, 1)).isEqualTo(1001);
  }

  @Test
  void copyRefusesToStartUnlessItsFormerEndpointIsNamed() {
    installAndCopy();
    servers.settings = (host, builder) -> builder.movedFrom("an-earlier-move");

    assertThatThrownBy(() -> servers.start("n1", "n1x"))
        .hasMessageContainingAll(
            "last ran at n1,",
            "movedFrom(\"n1\")",
            "forkedFrom(\"n1\", name)",
            "balsa.raft.moved-from");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copiesLeaveTheOriginalAloneEvenIfTheyAreDeclaredAsMoved(boolean isFork) {
    installAndCopy();
    startCopies(
        isFork ? builder -> builder.forkedFrom(OLD, "staging") : builder -> builder.movedFrom(OLD));
    assertThat(add(servers.server("n1x"), 1)).isEqualTo(1001);
    servers.crash("n1x", "n2x", "n3x");

    startCopies(builder -> {});

    assertThat(add(servers.server("n1x"), 1)).isEqualTo(1002);
    assertThat(servers.sums()).containsOnly(1000L);
    assertThat(
            servers.server("n1x").identity().cluster() != servers.server("n1").identity().cluster())
        .isEqualTo(isFork);
  }

  @Test
  void forkOfOneDirectoryBecomesAClusterByARecovery() {
    installAndCopy();
    servers.seeds = "n1=n1x";
    servers.settings = (host, builder) -> builder.forkedFrom(OLD, "laptop");
    servers.start("n1", "n1x");
    RaftClient client = servers.connect("n1x");

    client.admin().recover(List.of("n2", "n3"));
    client.admin().setReplicas(1);
    client.admin().removeHost("n2");
    client.admin().removeHost("n3");
    client.admin().awaitReady(Servers.PATIENCE);

    assertThat(add(client, 1)).isEqualTo(1001);
    assertThat(servers.sums()).containsOnly(1000L);
  }

  @Test
  void forkGetsTheSameIdAfterAPowerFailureAtAnyStep() {
    installAndCopy();
    servers.settings = (host, builder) -> builder.forkedFrom(OLD, "staging");
    long fork = servers.start("n2", "n2x").identity().cluster();
    SimDisk disk = servers.disk("n1x");

    for (int change = 1; change <= 40; change++) {
      disk.restore(servers.disk("n1").copy());
      disk.beforeChange(change, disk::losePower);
      var _ = servers.launch("n1", "n1x");
      world.sleep(50 * World.MILLI);
      disk.heal();
      disk.losePower();

      assertThat(servers.start("n1", "n1x").identity().cluster()).isEqualTo(fork);
    }
  }

  @Test
  void hostIsNotReadyWhileTheClusterLooksForItElsewhere() {
    servers.install();

    servers.admin().addHost("n3", "typo");
    world.sleep(5 * World.SECOND);

    assertThat(servers.server("n3").whyNotReady()).get().asString().contains("typo");
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.startsWith("n3 runs at n3, but"));
  }
}
