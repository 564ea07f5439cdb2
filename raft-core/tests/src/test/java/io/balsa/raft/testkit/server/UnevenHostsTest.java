package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts whose configurations differ, that hang, or that have missed a recovery. */
@Tag("slow")
final class UnevenHostsTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @Test
  void clusterIsReadyBetweenTheRestartsThatListAFurtherHost() {
    servers.settings = (host, builder) -> builder.hosts(servers.seeds);
    servers.install();
    servers.seeds += ",n4=n4";
    servers.start("n4");
    List<String> order = leaderFirst();
    for (String host : List.of(order.get(2), order.get(1), order.get(0))) {
      restart(host);
      servers.awaitReady();
    }
    assertThat(servers.stored("n4")).isPositive();
  }

  @Test
  void administrationOnAHostThatHangsEndsInTime() {
    servers.install();
    RaftServer server = servers.server("n1");
    servers.stallAgent("n1", 600 * World.SECOND);
    var call =
        CompletableFuture.runAsync(
            () -> server.admin().createGroup("new"), world.newProcess("operator")::spawn);
    assertThat(world.await(call, 60 * World.SECOND)).isTrue();
  }

  @Test
  void recoveryFromAReplicaThatMissedAnEarlierOneKeepsItsLaterCommands() {
    servers.install();
    for (String host : List.of("n4", "n5")) {
      servers.start(host);
      servers.admin().addHost(host, host);
    }
    servers.awaitReady();
    ClusterStatus.Group group =
        servers.admin().status().groups().stream()
            .filter(each ->
                Servers.GROUPS.contains(each.name())
                    && each.places().containsAll(List.of("n4", "n5")))
            .findFirst()
            .orElseThrow();
    String third = group.places().stream().filter(FIRST::contains).findAny().orElseThrow();
    // Deletes the other groups, because the partition below would keep them from electing a leader.
    servers.admin().status().groups().stream()
        .filter(each -> !List.of("balsa.metadata", group.name()).contains(each.name()))
        .forEach(each -> servers.admin().deleteGroup(each.name()));
    servers.awaitReady();
    servers.crash("n4", "n5");
    servers.admin().recover(List.of("n4", "n5"));
    world.sleep(5 * World.SECOND);

    servers.crash(third);
    servers.network.cut(
        FIRST.stream()
            .flatMap(host -> Stream.of(new Link(host, "n4"), new Link("n4", host)))
            .toList(),
        World.FOREVER);
    servers.start("n4");
    servers.admin().recover(List.of(third, "n5"));
    assertThat(servers.add(group.name(), 1)).isEqualTo(1001);

    servers.network.healAll();
    world.sleep(20 * World.SECOND);
    assertThat(servers.add(group.name(), 1)).isEqualTo(1002);
  }

  @Test
  void dataHostDoesNotStartAsAWitness() {
    servers.install();
    servers.settings = (host, builder) -> builder.witness();
    assertThatThrownBy(() -> restart("n1")).hasMessageContaining("witness");

    servers.wipe("n1");
    world.sleep(10 * World.SECOND);
    assertThat(servers.admin().status().groups())
        .filteredOn(group -> Servers.GROUPS.contains(group.name()))
        .noneMatch(group -> group.ready().contains("n1"));
  }

  private List<String> leaderFirst() {
    String leader =
        servers.admin().status().groups().stream()
            .filter(group -> group.name().equals("balsa.metadata"))
            .findAny()
            .orElseThrow()
            .leader()
            .orElseThrow();
    return Stream.concat(Stream.of(leader), FIRST.stream()).distinct().toList();
  }

  private void restart(String host) {
    servers.crash(host);
    servers.start(host);
  }
}
