package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where replicas and leaders go, and how an administrator directs them. */
@Tag("slow")
final class PlacementTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  private List<ClusterStatus.Group> groups() {
    return servers.admin().status().groups();
  }

  @Test
  void newGroupsAvoidHostsThatDiedWhileTheClusterWasIdle() {
    servers.install();
    servers.grow("n4", "n5");
    world.sleep(30 * World.SECOND);
    servers.crash("n4", "n5");
    world.sleep(15 * World.SECOND);

    for (String group : List.of("t1", "t2", "t3")) {
      servers.admin().createGroup(group);
      assertThat(servers.status(group).places()).hasSameElementsAs(Servers.FIRST);
    }
  }

  @Test
  void deadHostNeitherGetsNorLosesPlaces() {
    servers.install();
    servers.grow("n4", "n5");
    world.sleep(30 * World.SECOND);
    servers.crash("n5");
    world.sleep(15 * World.SECOND);

    servers.admin().removeHost("n4");
    world.sleep(15 * World.SECOND);

    assertThat(groups())
        .noneMatch(group -> group.places().contains("n4"))
        .filteredOn(group -> group.places().contains("n5"))
        .hasSize(3);
  }

  @Test
  void groupsSpreadOverNewZonesAndSurviveTheLossOfOne() {
    servers.settings = (host, builder) -> builder.zone(Servers.FIRST.contains(host) ? "old" : host);
    servers.install();
    servers.grow("n4", "n5");
    servers.admin().createGroup("new");
    assertThat(groups()).allMatch(group -> group.places().containsAll(List.of("n4", "n5")));

    servers.crash("n1", "n2", "n3");

    assertThat(servers.sums()).containsOnly(1000L);
  }

  @Test
  void hostWithoutAZoneGetsOnlyItsShare() {
    servers.settings = (host, builder) -> builder.zone(host.equals("n4") ? "" : "one");
    servers.install();
    servers.grow("n4");

    assertThat(servers.stored("n4")).isEqualTo(3);
  }

  @Test
  void fewerReplicasLeaveOutTheDeadHost() {
    servers.install();
    servers.crash("n2");
    world.sleep(5 * World.SECOND);
    servers.admin().setReplicas(2);
    world.sleep(10 * World.SECOND);

    assertThat(groups()).noneMatch(group -> group.places().contains("n2"));
  }

  @Test
  void newHostReceivesItsReplicasTogether() {
    servers.install();
    IntStream.range(0, 35).forEach(i -> servers.admin().createGroup("t" + i));
    servers.awaitReady();
    servers.start("n4");
    servers.admin().addHost("n4", "n4");

    assertThat(world.await(() -> servers.stored("n4") > 0, 10 * World.SECOND)).isTrue();

    assertThat(groups()).filteredOn(group -> group.places().contains("n4")).hasSize(30);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void moveIsRevertedIfItsReplicaStopsOnArrival(boolean opens) {
    world.onLoggedFailure(failure -> {});
    AtomicInteger attempts = new AtomicInteger();
    servers.declaredGroups = List.of();
    Servers.FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    for (String group : Servers.GROUPS) {
      servers.admin().createGroup(group);
      servers.add(group, -1);
    }
    servers.awaitReady();
    servers.settings =
        (host, builder) ->
            builder.groups((name, directory) -> {
              attempts.incrementAndGet();
              if (!opens) {
                throw new IllegalStateException("expected by the test");
              }
              return Servers.Counter.failingAtNegatives();
            });

    servers.grow("n4");
    world.sleep(30 * World.SECOND);
    assertThat(Servers.GROUPS)
        .allSatisfy(
            group -> assertThat(servers.status(group).ready()).hasSameElementsAs(Servers.FIRST));
    assertThat(attempts).hasValueBetween(1, Servers.GROUPS.size());
    assertThat(servers.admin().status().problems())
        .isNotEmpty()
        .allMatch(problem -> problem.contains("to n4 was reverted"));

    servers.settings = (host, builder) -> {};
    servers.restart("n4");
    assertThat(world.await(() -> servers.stored("n4") == 3, 10 * World.SECOND)).isTrue();
    servers.awaitReady();
    assertThat(servers.admin().status().problems()).isEmpty();
  }

  @Test
  void moveIsRevertedIfItsTargetDiesWhileTheMetadataIsIdle() {
    servers.install();
    servers.settings =
        (host, builder) ->
            builder.onOpen((group, node) -> world.join(new CompletableFuture<Void>()));
    servers.start("n4");
    servers.admin().addHost("n4", "n4");
    world.sleep(5 * World.SECOND);
    servers.crash("n4");

    world.sleep(20 * World.SECOND);
    assertThat(groups())
        .as("a restart may take this long")
        .anyMatch(group -> group.places().contains("n4"));
    world.sleep(30 * World.SECOND);
    assertThat(groups()).allSatisfy(group -> assertThat(group.problems()).isEmpty());

    servers.settings = (host, builder) -> {};
    servers.start("n4");
    servers.awaitReady();
    assertThat(groups())
        .filteredOn(group -> group.ready().contains("n4") && group.places().contains("n4"))
        .hasSize(3);
  }

  @Test
  void chosenLeaderOutlastsARestartAndNewHosts() {
    servers.install();
    for (String group : Servers.GROUPS) {
      servers.admin().transferLeadership(group, "n2");
    }
    servers.admin().awaitReady(Duration.ofSeconds(2));
    servers.restart("n2");
    servers.grow("n4", "n5");
    world.sleep(30 * World.SECOND);
    assertThat(Servers.GROUPS)
        .allSatisfy(group -> assertThat(servers.status(group).leader()).contains("n2"));

    Servers.GROUPS.forEach(servers.admin()::unpinLeader);
    world.sleep(30 * World.SECOND);
    assertThat(Servers.GROUPS)
        .filteredOn(group -> servers.status(group).leader().equals(Optional.of("n2")))
        .hasSizeLessThan(3);
    assertThatThrownBy(() -> servers.admin().transferLeadership("a", "n9"))
        .hasMessageContaining("n9 isn't a host of the cluster. Choose one of");
    servers.admin().drain("n5");
    assertThatThrownBy(() -> servers.admin().transferLeadership("a", "n5"))
        .hasMessageContaining("n5 is drained");
  }

  @Test
  void replicasStayReadyWhileTheLeadershipMoves() {
    servers.install();
    for (int round = 0; round < 9; round++) {
      String target = "n" + (1 + round % 3);
      servers.admin().transferLeadership("a", target);
      ClusterStatus.Group group;
      do {
        group = servers.status("a");
        assertThat(group.ready()).hasSameElementsAs(Servers.FIRST);
      } while (!group.leader().equals(Optional.of(target)));
    }
  }

  @Test
  void drainedHostLeadsNothingUntilItIsUndrained() {
    servers.install();
    servers.admin().transferLeadership("a", "n1");
    servers.admin().drain("n1");
    servers.awaitReady();
    assertThat(groups()).noneMatch(group -> group.leader().orElseThrow().equals("n1"));

    servers.crash("n2");
    world.sleep(30 * World.SECOND);
    assertThat(groups()).allMatch(group -> group.leader().orElseThrow().equals("n3"));

    servers.start("n2");
    servers.admin().undrain("n1");
    servers.awaitReady();
    assertThat(servers.status("a").leader()).contains("n1");
  }

  @Test
  void snapshotReachesEachDiskOrNamesTheMissingHost() throws IOException {
    servers.install();
    long before = snapshotsOn("n3");
    servers.admin().snapshot("a");
    assertThat(snapshotsOn("n3")).isEqualTo(before + 1);

    servers.crash("n3");
    assertThatThrownBy(() -> servers.admin().snapshot("b"))
        .hasMessageContaining("[n3] haven't finished");
  }

  private long snapshotsOn(String host) throws IOException {
    return servers.disk(host).files().list(Servers.DATA.resolve("snapshots")).stream()
        .filter(name -> name.matches("[1-9]\\d*\\.snapshot"))
        .count();
  }

  @Test
  void oneOfThreeHostsGetsANewName() {
    servers.install();
    servers.crash("n3");
    servers.disk("n3").wipe();
    servers.seeds = "n1=n1,n2=n2";
    servers.start("renamed", "n3");
    assertThatThrownBy(() -> servers.admin().addHost("renamed", "n3"))
        .hasMessageContaining("replaceHost");

    for (int call = 0; call < 2; call++) {
      servers.admin().replaceHost("n3", "renamed", "n3");
      servers.awaitReady();
    }

    servers.crash("n1");
    assertThat(servers.sums()).containsOnly(1000L);
  }

  @Test
  void groupKeepsItsOwnNumberOfReplicas() {
    servers.install();
    servers.admin().setReplicas("a", 4);
    servers.grow("n4");
    assertThat(servers.status("a").ready()).hasSize(4);
    assertThat(servers.status("b").places()).hasSize(3);

    servers.admin().setReplicas("a", 0);
    servers.awaitReady();
    assertThat(servers.status("a").places()).hasSize(3);
  }
}
