package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.archive.MapStore;
import io.balsa.raft.testkit.contract.RecordingInbound;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.SimTransport;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The life of a cluster, with the mistakes that operators make. */
@Tag("slow")
final class RaftServerTest {
  private static final List<Long> UNCHANGED = List.of(1000L, 1000L, 1000L, 1000L);

  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @Test
  void hostsWaitForTheBootstrapAndThenCreateTheirGroups() {
    FIRST.forEach(servers::start);
    assertThatThrownBy(() -> servers.add("a", 1))
        .rootCause()
        .hasMessageContaining("RaftAdmin.bootstrap");
    assertThat(servers.server("n1").whyNotReady()).isPresent();
    assertThat(servers.admin().status().toString()).contains("call bootstrap");

    servers.admin().bootstrap();
    servers.awaitReady();
    assertThat(servers.add("a", 5)).isEqualTo(5);
    assertThat(world.join(servers.server("n2").group("a").propose(Bytes.ofLong(1))).getLong(0))
        .isEqualTo(6);
    assertThat(servers.server("n1").whyNotReady()).isEmpty();
    assertThat(servers.admin().status().toString())
        .contains("3 replicas: ready", "n3    n3        up");
  }

  @Test
  void clusterGrowsToFiveHostsAndShrinksToOtherThree() {
    servers.install();
    addHosts("n4", "n5");
    assertThat(Stream.of("n1", "n2", "n3", "n4", "n5").map(servers::stored)).containsOnly(3);

    servers.admin().removeHost("n1");
    servers.admin().removeHost("n2");
    servers.awaitReady();
    servers.crash("n1", "n2");
    assertThat(servers.admin().status().hosts())
        .extracting(ClusterStatus.Host::name)
        .containsExactly("n3", "n4", "n5");
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
    assertThatThrownBy(() -> servers.admin().removeHost("n3"))
        .hasMessageContaining("no host can take");
  }

  @Test
  void moveContinuesAfterAllHostsHaveCrashed() {
    servers.install();
    servers.start("n4");
    servers.admin().addHost("n4", "n4");
    world.await(() -> servers.stored("n4") > 0, 60 * World.SECOND);
    servers.admin().removeHost("n1");
    servers.crash("n1", "n2", "n3", "n4");

    Stream.of("n2", "n3", "n4").forEach(servers::start);
    servers.awaitReady();
    assertThat(servers.stored("n4")).isEqualTo(5);
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  /** The late host stops its replica because of a past deletion, and next learns that the replica has moved away. */
  @Test
  void staleMetadataDoesNotDeleteAStoppedReplicaThatVotesAgain() {
    servers.settings = (host, builder) -> builder.config(RaftConfig.DEFAULT);
    servers.install();
    servers.admin().setReplicas(2);
    world.sleep(20 * World.SECOND); // until the preferred hosts lead

    ClusterStatus status = servers.admin().status();
    String group =
        Servers.GROUPS.stream()
            .filter(name -> places(status, name).equals(List.of("n2", "n3")))
            .findFirst()
            .orElseThrow();
    List<Long> lastIndexes = new ArrayList<>();
    servers.server("n3").onOpen(group, node -> lastIndexes.add(node.status().lastIndex()));
    RaftAdmin admin = servers.admin();
    long late = 60 * World.SECOND;
    servers.network.stopReordering();
    servers.network.delay(new Link("n1", "n3"), late, late);
    admin.setReplicas(1);
    world.sleep(3 * World.SECOND);
    admin.deleteGroup(group);
    world.after(late + World.SECOND, () -> servers.stallAgent("n3", 11 * World.SECOND));
    world.sleep(3 * World.SECOND);
    admin.undeleteGroup(group);
    world.sleep(10 * World.SECOND);
    admin.setReplicas(3);
    world.sleep(2 * late);

    servers.awaitReady();
    assertThat(lastIndexes).hasSizeGreaterThan(1).doesNotContain(0L);
  }

  @Test
  void firstHostForgetsWrongSeedsWithWhichItHasReceivedNothing() {
    FIRST.forEach(servers::start);
    servers.stallAgent("n2", World.FOREVER); // It joins, but doesn't open the metadata.
    servers.admin().bootstrap();
    world.sleep(World.SECOND);
    servers.crash("n1", "n2", "n3");
    servers.seeds = "n1=other-n1,n3=other-n3";
    servers.start("n2");
    servers.crash("n2");

    servers.seeds = "n1=n1,n2=n2,n3=n3";
    for (String name : List.of("n1", "n3")) {
      SimProcess stranger = world.newProcess("other-" + name);
      new SimTransport(servers.network, stranger, NodeId.of(name)).start(new RecordingInbound());
    }
    FIRST.forEach(servers::start);

    servers.awaitReady();
  }

  @Test
  void lostDisksAreRefilledOneAfterTheOther() {
    servers.install();
    for (String host : FIRST) {
      servers.wipe(host);
      servers.awaitReady();
    }
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  /** The test never asks for the cluster's status, because that would wake the quiescent groups. */
  @Test
  void idleClusterRefillsLostDisksWithoutAnAdministrator() {
    servers.install();
    for (String host : FIRST) {
      world.sleep(120 * World.SECOND);
      servers.wipe(host);
      world.await(() -> servers.server(host).whyNotReady().isEmpty(), 60 * World.SECOND);
      assertThat(servers.server(host).whyNotReady()).as(host).isEmpty();
    }
  }

  @Test
  void clusterThatGrewFromOneHostSurvivesTheLossOfItsFirstDisk() {
    servers.seeds = "n1=n1";
    servers.start("n1");
    servers.admin().bootstrap();
    servers.add("a", 1000);
    addHosts("n2", "n3");

    servers.wipe("n1");
    world.sleep(30 * World.SECOND);
    assertThat(servers.admin().status().pending()).anyMatch(line -> line.contains("seeds"));
    assertThat(servers.sums()).containsExactly(1000L, 0L, 0L, 0L);

    servers.seeds = "n1=n1,n2=n2";
    servers.wipe("n1");
    assertThat(world.join(servers.server("n1").group("a").propose(Bytes.ofLong(5))).getLong(0))
        .isEqualTo(1005);
    servers.awaitReady();
  }

  @Test
  void groupsServeWithoutTheMetadataGroupAlsoAfterARestart() {
    servers.install();
    addHosts("n4", "n5");
    ClusterStatus status = servers.admin().status();
    List<String> down = places(status, "balsa.metadata").subList(0, 2);
    String group =
        Servers.GROUPS.stream()
            .filter(name -> !places(status, name).containsAll(down))
            .findFirst()
            .orElseThrow();

    status.hosts().forEach(host -> servers.crash(host.name()));
    status.hosts().stream()
        .map(ClusterStatus.Host::name)
        .filter(host -> !down.contains(host))
        .forEach(servers::start);
    assertThat(servers.add(group, 1)).isEqualTo(1001);
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.startsWith("balsa.metadata has no leader"));
  }

  @Test
  void directoryOfAnotherClusterIsRefusedWithBothIds() {
    servers.seeds = "n4=n4";
    long other = bootstrapAlone("n4", "b");
    servers.crash("n4");
    servers.seeds = "n1=n1,n2=n2,n3=n3";
    servers.install();
    servers.start("n4");

    servers.admin().addHost("n4", "n4");
    world.sleep(30 * World.SECOND);
    ClusterStatus status = servers.admin().status();
    assertThat(status.pending())
        .singleElement()
        .asString()
        .contains(HostIdentity.format(other), HostIdentity.format(status.cluster()));
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  @Test
  void clientKeepsToItsClusterWhenAStrangerTakesASeedsAddress() {
    servers.install();
    servers.crash("n1", "n2", "n3");
    servers.disk("n3").wipe();
    servers.seeds = "n3=n3";
    bootstrapAlone("n3", "b");

    assertThatThrownBy(() -> servers.add("a", 5))
        .rootCause()
        .hasMessageContaining("n3 belongs to cluster");
    assertThatThrownBy(() -> servers.admin().deleteGroup("a"))
        .hasMessageContaining("n3 belongs to cluster");
    servers.seeds = "n1=n1,n2=n2,n3=n3";
    Stream.of("n1", "n2").forEach(servers::start);
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  /** Found by seed 704: the emptied hosts joined the second cluster again, through a seed that the status didn't mention. */
  @Test
  void statusNamesAllKnownHostsOfASecondCluster() {
    servers.install();
    addHosts("n4");
    servers.admin().removeHost("n1");
    servers.awaitReady();
    world.sleep(5 * World.SECOND);
    servers.crash("n4");
    servers.wipe("n1", "n2", "n3");
    servers.connect("n1").admin().bootstrap();
    servers.start("n4");
    world.sleep(5 * World.SECOND);

    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.contains("stop all of [n1, n2, n3]"));
  }

  @Test
  void clientResolvesANameAgainThatHasLedToAnotherCluster() {
    servers.seeds = "n4=n4";
    bootstrapAlone("n4", "b");
    servers.seeds = "n1=n1,n2=n2,n3=n3";
    servers.install();
    SimProcess process = world.newProcess("client");
    SimEndpoints network = new SimEndpoints(servers.network, process);
    Map<String, String> staleConnections = new HashMap<>();
    class StickyNetwork implements Transport.Network, Transport.Dialer {
      @Override
      public Transport transport(NodeId self, String endpoint) {
        return network.transport(self, endpoint);
      }

      @Override
      public Transport.Dialer dialer() {
        return this;
      }

      @Override
      public CompletableFuture<Bytes> request(String host, Bytes request, Duration timeout) {
        return network
            .dialer()
            .request(staleConnections.getOrDefault(host, host), request, timeout);
      }

      @Override
      public void disconnect(String host) {
        staleConnections.remove(host);
      }
    }
    RaftClient client =
        RaftClient.builder("n1").network(new StickyNetwork()).runtime(process).connect();
    client.admin().awaitReady(Servers.PATIENCE);

    staleConnections.put("n2", "n4");

    assertThat(client.admin().status().isReady()).isTrue(); // n1 fetches the report of n2.
    assertThat(world.await(staleConnections::isEmpty, 20 * World.SECOND)).isTrue();
  }

  @Test
  void concurrentAdministratorsCreateOneGroup() {
    servers.install();
    addHosts("n4", "n5");
    Stream.of("n1", "n5")
        .map(host ->
            CompletableFuture.runAsync(
                () -> servers.connect(host).admin().createGroup("new"),
                world.newProcess("admin")::spawn))
        .toList()
        .forEach(world::join);
    servers.awaitReady();
    assertThat(servers.admin().status().groups())
        .filteredOn(group -> group.name().equals("new"))
        .hasSize(1);
  }

  @Test
  void deletedGroupIsKeptForAWhileAndThenDeleted() {
    servers.settings = (host, builder) -> builder.retention(Duration.ofMinutes(2));
    servers.install();
    servers.admin().deleteGroup("a");
    servers.awaitReady();
    assertThatThrownBy(() -> servers.add("a", 1)).hasMessageContaining("timed out");
    servers.admin().undeleteGroup("a");
    assertThat(servers.add("a", 1)).isEqualTo(1001);

    servers.admin().deleteGroup("a");
    assertThat(
            world.await(
                () -> FIRST.stream().allMatch(host -> servers.stored(host) == 4),
                180 * World.SECOND))
        .isTrue();
    assertThatThrownBy(() -> servers.admin().undeleteGroup("a")).hasMessageContaining("is gone");
    servers.admin().createGroup("a");
    assertThat(servers.add("a", 1)).isEqualTo(1);
  }

  @Test
  void recoveryNeedsTheNamesOfTheLostHostsAndRefillsThem() {
    servers.install();
    world.sleep(World.SECOND);
    servers.wipe("n2");
    servers.crash("n3");
    assertThatThrownBy(() -> servers.admin().recover(List.of("n2")))
        .hasMessageContaining("n3 doesn't answer");
    assertThat(servers.admin().status().toString())
        .contains("a has no leader")
        .doesNotContain("call recover");

    assertThat(servers.admin().recover(List.of("n2", "n3")))
        .containsAll(Servers.GROUPS)
        .contains("balsa.metadata");
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
    servers.start("n3");
    assertThat(servers.admin().recover(List.of())).isEmpty();
    servers.awaitReady();
    servers.crash("n1");
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  @Test
  void replicaThatARecoveryReplacesIsKeptWithTheLostCommands() throws IOException {
    servers.settings = (host, builder) -> builder.retention(Duration.ofMinutes(1));
    servers.install();
    world.sleep(World.SECOND);
    servers.crash("n1");
    for (int i = 0; i < 30; i++) {
      servers.add("a", 1);
    }
    servers.crash("n2", "n3");
    servers.start("n1");
    servers.admin().recover(List.of("n2", "n3"));
    servers.start("n2");
    servers.start("n3");
    servers.admin().recover(List.of());
    servers.awaitReady();
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
    servers.crash("n2");
    assertThat(servers.supersededSums("n2")).contains(1030L);

    servers.start("n2");
    world.sleep(61 * World.SECOND);
    assertThat(servers.disk("n2").files().list(Servers.DATA.resolve("superseded")))
        .isNotEmpty()
        .allMatch(name -> name.contains("unproven"));
  }

  @Test
  void recoveryDoesNotOverruleAMajorityThatOnlyTheAdministratorCannotReach() {
    servers.install();
    servers.network.cut(
        List.of(new Link("client", "n2"), new Link("client", "n3")), 120 * World.SECOND);
    assertThat(servers.admin().recover(List.of("n2", "n3"))).isEmpty();
    servers.network.healAll();
    servers.awaitReady();
  }

  @Test
  void witnessAndOneDataHostKeepTheGroupsAvailable() {
    servers.settings =
        (host, builder) ->
            Optional.of(builder)
                .filter(any -> host.equals("n3"))
                .ifPresent(RaftServer.Builder::witness);
    servers.install();
    servers.crash("n1");
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
    assertThat(servers.stored("n3")).isZero();

    servers.start("n1");
    addHosts("n4");
    assertThat(places(servers.admin().status(), "a")).containsExactlyInAnyOrder("n1", "n2", "n4");
  }

  @Test
  void configurationCanDetermineTheHosts() {
    servers.settings = (host, builder) -> builder.hosts(servers.seeds);
    servers.install();
    assertThat(world.join(servers.start("n4").group("a").propose(Bytes.ofLong(0))).getLong(0))
        .isEqualTo(1000);
    assertThat(servers.stored("n4")).isZero();

    servers.seeds += ",n4=n4";
    for (String host : List.of("n4", "n3", "n2", "n1")) {
      servers.crash(host);
      servers.start(host);
    }
    servers.awaitReady();
    assertThat(servers.stored("n4")).isPositive();
    assertThatThrownBy(() -> servers.admin().removeHost("n4"))
        .hasMessageContaining("configuration");
  }

  @Test
  void newClusterRestoresArchivedGroupsInsteadOfCreatingThem() {
    Map<String, Archive> archives = new HashMap<>();
    Function<String, Archive> archive =
        name ->
            archives.computeIfAbsent(name, any -> new Archive(new MapStore(), Optional.empty()));
    servers.settings = (host, builder) -> builder.archive(archive, ArchiverConfig.DEFAULT);
    servers.install();
    world.sleep(5 * World.SECOND);
    servers.wipe("n1", "n2", "n3");

    RaftClient client = servers.connect("n1");
    client.admin().bootstrap();
    assertThatThrownBy(() -> client.admin().createGroup("a")).hasMessageContaining("restoreGroup");
    Stream.concat(Servers.GROUPS.stream(), Stream.of("balsa.locks"))
        .forEach(group -> client.admin().restoreGroup(group, Instant.MAX));
    client.admin().awaitReady(Servers.PATIENCE);
    assertThat(world.join(client.group("a").propose(Bytes.ofLong(1))).getLong(0)).isEqualTo(1001);

    world.sleep(185 * World.SECOND); // The new cluster's timeline takes over.
    client.admin().deleteGroup("a");
    client.admin().restoreGroup("a", Instant.MAX);
    assertThat(world.join(client.group("a").propose(Bytes.ofLong(1))).getLong(0)).isEqualTo(1002);
  }

  @Test
  void hostWithTheArchiveOfAnotherClusterDoesNotRestoreFromIt() {
    Map<String, Archive> archives = new HashMap<>();
    Function<String, Function<String, Archive>> archiveAt =
        place ->
            name ->
                archives.computeIfAbsent(
                    place + name, any -> new Archive(new MapStore(), Optional.empty()));
    servers.seeds = "n4=n4";
    servers.settings =
        (host, builder) -> builder.archive(archiveAt.apply("other"), ArchiverConfig.DEFAULT);
    bootstrapAlone("n4", "a");
    servers.seeds = "n1=n1,n2=n2,n3=n3";
    servers.settings =
        (host, builder) -> builder.archive(archiveAt.apply("own"), ArchiverConfig.DEFAULT);
    servers.install();
    world.sleep(5 * World.SECOND);
    servers.admin().deleteGroup("b");
    servers.settings =
        (host, builder) -> builder.archive(archiveAt.apply("other"), ArchiverConfig.DEFAULT);
    servers.crash("n2", "n3");
    Stream.of("n2", "n3").forEach(servers::start);
    servers.awaitReady();

    assertThatThrownBy(() -> servers.admin().restoreGroup("b", Instant.MAX))
        .hasMessageContaining("has another archive");
  }

  @Test
  void remoteClientsMayOnlyReadTheStatusByDefault() {
    servers.settings = (host, builder) -> builder.allowAdministration(certificate -> false);
    FIRST.forEach(servers::start);
    assertThatThrownBy(() -> servers.admin().bootstrap())
        .hasMessageContaining("allowAdministration");
    servers.server("n1").admin().bootstrap();
    servers.awaitReady();
    assertThatThrownBy(() -> servers.admin().deleteGroup("a"))
        .hasMessageContaining("allowAdministration");
  }

  @Test
  void requestThatAHostExecutesLateDoesNotUndoALaterOne() {
    servers.install();
    servers.stallAgent("n1", 20 * World.SECOND);
    servers.admin().setReplicas(1);
    servers.server("n2").admin().setReplicas(3);

    world.sleep(30 * World.SECOND);
    assertThat(servers.admin().status().replicas()).isEqualTo(3);
  }

  @Test
  void recoveryThatAHostReceivesLongAfterItsCallHasFailedIsRefused() {
    servers.install();
    servers.crash("n2", "n3");
    servers.stallAgent("n1", 50 * World.SECOND);
    assertThatThrownBy(() -> servers.admin().recover(List.of("n2", "n3")))
        .hasMessageContaining("not finished");

    servers.network.cut(LinkSets.between(List.of("n1"), List.of("n2", "n3")), 30 * World.SECOND);
    Stream.of("n2", "n3").forEach(servers::start);
    servers.server("n2").admin().setReplicas(5);
    world.sleep(30 * World.SECOND);
    servers.awaitReady();
    assertThat(servers.admin().status().replicas()).isEqualTo(5);
  }

  @Test
  void clientThatKnowsAClusterNeverBootstrapsAnother() {
    servers.seeds = "n1=n1";
    servers.start("n1");
    servers.admin().bootstrap();
    servers.wipe("n1");

    assertThatThrownBy(() -> servers.admin().bootstrap()).hasMessageContaining("new client");
    assertThat(servers.server("n1").identity().cluster()).isZero();
  }

  @Test
  void groupsThatARecoveryOfTheMetadataHasLostAreRecordedAgain() {
    servers.install();
    servers.crash("n3");
    Stream.of("new", "old").forEach(servers.admin()::createGroup);
    Stream.of("new", "old").forEach(group -> servers.add(group, 7));
    servers.admin().deleteGroup("old");
    world.sleep(World.SECOND);
    recoverAlone("n3", "n1", "n2");

    Stream.of("n1", "n2").forEach(servers::start);
    servers.admin().recover(List.of());
    servers.awaitReady();
    servers.admin().undeleteGroup("old");
    assertThat(Stream.of("new", "old").map(group -> servers.add(group, 0))).containsOnly(7L);
  }

  @Test
  void statusShowsAHostThatARecoveryHasLeftBehind() {
    servers.settings = (host, builder) -> builder.replicas(1);
    servers.install();
    String voter = places(servers.admin().status(), "balsa.metadata").get(0);
    List<String> learners = FIRST.stream().filter(host -> !host.equals(voter)).toList();
    servers.crash(voter, learners.get(1));
    assertThatThrownBy(() -> servers.admin().recover(List.of(voter, learners.get(1))))
        .hasMessageContaining("not finished");

    servers.start(learners.get(1));
    world.sleep(10 * World.SECOND);
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.startsWith(learners.get(1)) && line.contains("call recover"));
  }

  @Test
  void idleFormerMajorityKeepsRunningWhenItMeetsARecoveredReplica() {
    servers.install();
    world.sleep(15 * World.SECOND);
    servers.network.cut(
        LinkSets.between(List.of("client", "n3"), List.of("n1", "n2")), World.FOREVER);
    servers.admin().recover(List.of("n1", "n2"));

    servers.network.healAll();
    world.sleep(5 * World.SECOND);
    assertThat(FIRST).noneMatch(host -> servers.server(host).stopped().isDone());
  }

  @Test
  void statusShowsTwoRecoveriesThatIgnoreEachOther() {
    servers.install();
    recoverAlone("n1", "n2", "n3");
    recoverAlone("n2", "n1", "n3");
    Stream.of("n1", "n3").forEach(servers::start);
    world.sleep(10 * World.SECOND);
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.contains("[n1] and [n2] follow different recoveries"));

    servers.wipe("n1", "n3");
    servers.awaitReady();
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  @Test
  void earlierDirectoriesOfAMajorityCountAsLost() {
    servers.install();
    Map<String, MemoryDisk> earlier = new TreeMap<>();
    for (String host : List.of("n2", "n3")) {
      servers.crash(host);
      earlier.put(host, servers.disk(host).copy());
      servers.wipe(host);
      servers.awaitReady();
    }
    servers.add("a", 1);
    earlier.forEach((host, files) -> servers.disk(host).restore(files));
    world.sleep(5 * World.SECOND);
    Stream.of("n2", "n3").forEach(servers::start);

    servers.admin().recover(List.of("n2", "n3"));
    servers.awaitReady();
    assertThat(servers.add("a", 0)).isEqualTo(1001);
  }

  @Test
  void learnerOfAnIdleGroupCatchesUpWhenItsEarlierDirectoryReturns() {
    servers.install();
    servers.settings = (host, builder) -> builder.witness(); // It only learns the metadata.
    addHosts("n4");
    servers.crash("n4");
    MemoryDisk earlier = servers.disk("n4").copy();
    servers.wipe("n4");
    servers.awaitReady();
    world.sleep(3 * World.SECOND);
    servers.crash("n4");
    servers.disk("n4").restore(earlier);
    servers.start("n4");

    servers.awaitReady();
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  @Test
  void refilledHostThatLeadsBeforeItsDirectoryIsRecordedBecomesReady() {
    Map<String, RaftNode<?>> nodes = new HashMap<>();
    servers.settings =
        (host, builder) -> builder.onOpen((group, node) -> nodes.put(group + host, node));
    servers.install();
    servers.wipe("n1");
    CompletableFuture<String> promoter = new CompletableFuture<>();
    world.afterEachEvent(() -> {
      for (String host : List.of("n2", "n3")) {
        NodeStatus status = Objects.requireNonNull(nodes.get("a" + host)).status();
        if (status.isLeader()
            && status.membership().isJoint()
            && status.membership().voters().size() == 3
            && promoter.complete(host)) {
          servers.network.cut(List.of(new Link("n1", host)), World.FOREVER);
        }
      }
    });
    String leader = world.join(promoter);
    world.sleep(200 * World.MILLI);
    servers.crash(leader);
    servers.network.healAll();
    world.sleep(5 * World.SECOND);

    servers.start(leader);
    servers.admin().awaitReady(Duration.ofSeconds(10));
  }

  @Test
  void statusTellsWhyAHostCannotLeave() {
    servers.settings = (host, builder) -> builder.hosts(servers.seeds);
    servers.install();
    servers.settings = (host, builder) -> builder.hosts("n1=n1,n2=n2");
    servers.crash("n1", "n2", "n3");
    FIRST.forEach(servers::start);
    world.sleep(10 * World.SECOND);
    assertThat(servers.admin().status().pending())
        .singleElement()
        .asString()
        .contains("lower the number of replicas");

    servers.admin().setReplicas(2);
    servers.awaitReady();
  }

  /** Stops the lost hosts, restarts the survivor, and recovers it. */
  private void recoverAlone(String survivor, String... lost) {
    world.sleep(World.SECOND);
    servers.crash(lost);
    servers.crash(survivor);
    servers.start(survivor);
    assertThat(servers.admin().recover(List.of(lost))).contains("balsa.metadata");
  }

  private void addHosts(String... hosts) {
    for (String host : hosts) {
      servers.start(host);
      servers.admin().addHost(host, host);
    }
    servers.awaitReady();
  }

  /** Makes a cluster of one host, which has deleted one of its groups. Returns its id. */
  private long bootstrapAlone(String host, String deleted) {
    RaftAdmin admin = servers.start(host).admin();
    admin.bootstrap();
    admin.awaitReady(Servers.PATIENCE);
    admin.deleteGroup(deleted);
    return admin.status().cluster();
  }

  private static List<String> places(ClusterStatus status, String group) {
    return status.groups().stream()
        .filter(each -> each.name().equals(group))
        .findAny()
        .orElseThrow()
        .places();
  }
}
