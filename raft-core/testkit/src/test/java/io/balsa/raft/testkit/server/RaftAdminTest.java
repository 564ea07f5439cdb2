package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.ALL;
import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.ReplicaStatus;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RaftAdminTest {
  private static final GroupId G0 = GroupId.of(0);
  private static final GroupId G1 = GroupId.of(1);
  private static final GroupId G9 = GroupId.of(9);
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N3 = NodeId.of("n3");

  private static void simulate(long seed, Consumer<Servers> script) {
    World world = new World(seed);
    world.runAndClose(
        () -> {
          Servers servers = new Servers(world);
          ALL.forEach(servers.admin::awaitReady);
          script.accept(servers);
        });
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("balsa.admin.seeds", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void interruptedOperationsLoseAndDoubleNothing(long seed) {
    simulate(
        seed,
        servers -> {
          long[] counts = new long[Servers.GROUPS];
          interrupt(servers, counts, admin -> admin.createGroup(G9, List.of("n3", "n4", "n5")));
          interrupt(servers, counts, admin -> admin.rebalance(ALL));
          assertThat(servers.count(replica -> true)).containsExactly(3L, 3L, 3L, 3L, 3L);
          servers.replaceVolume("n2");
          interrupt(servers, counts, RaftAdmin::repair);
          assertThat(servers.count(ReplicaStatus::isReady)).containsExactly(3L, 3L, 3L, 3L, 3L);
          interrupt(servers, counts, admin -> admin.deleteGroup(G9));
          assertThat(servers.storing(G9)).isEmpty();
          interrupt(servers, counts, admin -> admin.rebalance(FIRST));
          assertThat(servers.count(replica -> true)).containsExactly(4L, 4L, 4L, 0L, 0L);
          assertThat(servers.storing(G0)).isEqualTo(FIRST);
        });
  }

  /** Kills the administrator and a host three times during an operation, and then completes it. */
  private static void interrupt(Servers servers, long[] counts, Consumer<RaftAdmin> operation) {
    SplittableRandom random = servers.world.random("faults");
    for (int round = 0; round < 3; round++) {
      SimProcess operator = servers.world.newProcess("operator");
      String victim = ALL.get(random.nextInt(ALL.size()));
      servers.disk(victim).beforeChange(random.nextInt(1, 20), servers.process(victim)::crash);
      operator.spawn(() -> operation.accept(RaftAdmin.of(servers.connect(operator, 500))));
      var results =
          LongStream.range(0, counts.length).mapToObj(GroupId::of).map(servers::propose).toList();
      servers.world.sleep(random.nextLong(10 * World.MILLI << random.nextInt(8)));
      operator.crash();
      servers.restart(victim);
      for (int group = 0; group < counts.length; group++) {
        assertThat(servers.world.join(results.get(group))).isEqualTo(++counts[group]);
      }
    }
    operation.accept(servers.admin);
  }

  @Test
  void replicaMovesOffAHostThatIsDownAndReturns() {
    simulate(
        1,
        servers -> {
          servers.increment(G0);
          servers.crash("n1");
          assertThatThrownBy(() -> servers.admin.removeMember(G0, N2))
              .hasMessageContaining("no majority of [n1, n3]");
          servers.admin.moveReplica(G0, N1, "n4");
          servers.restart("n1");
          servers.admin.repair();
          assertThat(servers.closedMachines).isOne();
          servers.restart("n1");
          assertThat(servers.storing(G0)).containsExactly("n2", "n3", "n4");
          servers.admin.moveReplica(G0, N2, "n1");
          servers.admin.transferLeadership(G0, N1);
          assertThat(servers.increment(G0)).isEqualTo(2);
        });
  }

  @Test
  void repairDoesWhatItCanAndNamesTheRest() {
    simulate(
        1,
        servers -> {
          servers.admin.createGroup(G9, ALL);
          servers.replaceVolume("n4");
          servers.damaged = Set.of("n1/g0");
          servers.restart("n1");
          servers.crash("n5");
          assertThatThrownBy(servers.admin::repair)
              .hasMessageContainingAll("n1 has no working replica of [g0]", "n5 doesn't answer");
          assertThat(servers.count(ReplicaStatus::isReady)).containsExactly(4L, 5L, 5L, 1L);
        });
  }

  @Test
  void rebalanceDrainsAHostThatIsDown() {
    simulate(
        1,
        servers -> {
          servers.crash("n1");
          servers.admin.rebalance(List.of("n2", "n3", "n4"));
          servers.admin.repair();
          assertThat(servers.count(ReplicaStatus::isReady)).containsExactly(4L, 4L, 4L, 0L);
        });
  }

  @Test
  void lateDeletionSparesAReplicaThatHasReturned() {
    simulate(
        1,
        servers -> {
          SimProcess operator = servers.world.newProcess("operator");
          SimDialer dialer = new SimDialer(servers.network, operator);
          List<Bytes> toN1 = new ArrayList<>();
          Transport.Dialer recording =
              (endpoint, request, timeout) -> {
                if (endpoint.equals("n1")) {
                  toN1.add(request);
                }
                return dialer.request(endpoint, request, timeout);
              };
          RaftAdmin.of(RaftClient.builder(recording, "n1,n2,n3").runtime(operator).connect())
              .moveReplica(G0, N1, "n4");
          servers.admin.moveReplica(G0, NodeId.of("n4"), "n1");
          List.copyOf(toN1)
              .forEach(
                  request ->
                      servers.world.join(dialer.request("n1", request, Duration.ofSeconds(5))));
          assertThat(servers.storing(G0)).isEqualTo(FIRST);
        });
  }

  @Test
  void deletedGroupStaysDeleted() {
    simulate(
        1,
        servers -> {
          servers.crash("n2");
          servers.crash("n3");
          assertThatThrownBy(() -> servers.admin.deleteGroup(G0))
              .hasMessageContaining("could continue the group");
          servers.restart("n2");
          servers.admin.deleteGroup(G0);
          servers.restart("n3");
          assertThatThrownBy(() -> servers.admin.recoverGroup(G0, List.of(N1, N2)))
              .hasMessageContaining("was deleted");
          List.of("n2", "n4", "n5").forEach(servers::restart);
          servers.replaceVolume("n1");
          servers.admin.repair();
          assertThat(servers.storing(G0)).isEmpty();
          assertThatThrownBy(() -> servers.admin.createGroup(G0, FIRST))
              .hasMessageContaining("was deleted");
          assertThatThrownBy(() -> servers.admin.createGroup(G1, List.of("n4")))
              .hasMessageContaining("already exists");
        });
  }

  @Test
  void recoveryKeepsTheNewestSurvivor() {
    simulate(
        1,
        servers -> {
          servers.admin.createGroup(G9, ALL);
          servers.admin.recoverGroup(G9, List.of(N1, N2, N3));
          assertThat(servers.storing(G9)).isEqualTo(ALL);
          servers.crash("n4");
          servers.increment(G9);
          servers.admin.awaitReady("n5");
          FIRST.forEach(servers::crash);
          servers.restart("n5");
          servers.restart("n4");
          assertThatThrownBy(() -> servers.admin.recoverGroup(G9, List.of(N1)))
              .hasMessageContaining("name them as lost");
          servers.admin.recoverGroup(G9, List.of(N1, N2, N3));
          assertThat(servers.storing(G9)).contains("n5").doesNotContain("n4");
          servers.admin.addMember(G9, "n4");
          assertThat(servers.increment(G9)).isEqualTo(2);
        });
  }

  @Test
  void lostMajorityThatReturnsCannotOverwriteTheRecoveredGroup() {
    simulate(
        1,
        servers -> {
          servers.crash("n3");
          servers.increment(G0);
          servers.increment(G0);
          List.of("n1", "n2").forEach(servers::crash);
          servers.restart("n3");
          servers.admin.recoverGroup(G0, List.of(N1, N2));
          assertThat(servers.incrementAsNewClient(G0)).isOne();
          servers.crash("n3");
          List.of("n1", "n2").forEach(servers::restart);
          List.of(N1, N2, N1, N2, N1).forEach(id -> servers.admin.transferLeadership(G0, id));
          servers.restart("n3");
          assertThat(servers.incrementAsNewClient(G0)).isEqualTo(2);
          servers.admin.addMember(G0, "n1");
          servers.admin.transferLeadership(G0, N1);
          assertThat(servers.incrementAsNewClient(G0)).isEqualTo(3);
        });
  }

  @Test
  void hostsThatAGroupHasLeftDoNotDecideItsFate() {
    simulate(
        1,
        servers -> {
          servers.crash("n1");
          moveToLaterHosts(servers);
          List.of("n4", "n5").forEach(servers::crash);
          assertThatThrownBy(() -> servers.admin.deleteGroup(G0))
              .hasMessageContaining("knows the group");
          servers.restart("n1");
          assertThatThrownBy(() -> servers.admin.recoverGroup(G0, List.of(NodeId.of("n4"))))
              .hasMessageContaining("[n2, n3] don't answer, or have no data");
        });
  }

  @Test
  void groupThatWasCreatedAgainDoesNotDisplaceTheOriginal() {
    simulate(
        1,
        servers -> {
          moveToLaterHosts(servers);
          List.of("n4", "n5").forEach(servers::crash);
          FIRST.forEach(servers::crash);
          FIRST.forEach(servers::replaceVolume);
          List.of(N1, N2, N1, N2, N1, N2).forEach(id -> servers.admin.transferLeadership(G0, id));
          List.of("n4", "n5").forEach(servers::restart);
          assertThatThrownBy(servers.admin::repair).hasMessageContaining("g0 exists twice");
          assertThat(servers.storing(G0)).isEqualTo(ALL);
        });
  }

  private static void moveToLaterHosts(Servers servers) {
    servers.admin.moveReplica(G0, N1, "n4");
    servers.admin.moveReplica(G0, N2, "n5");
    servers.admin.removeMember(G0, N3);
  }

  @Test
  void damagedReplicaSparesTheOtherGroupsAndCanBeReplaced() {
    simulate(
        1,
        servers -> {
          servers.increment(G0);
          servers.damaged = Set.of("n1/g0");
          servers.restart("n1");
          assertThat(servers.count(ReplicaStatus::isReady)).startsWith(3L);
          assertThat(servers.count(ReplicaStatus::isStopped)).startsWith(1L);
          servers.admin.removeMember(G0, N1);
          assertThat(servers.storing(G0)).containsExactly("n2", "n3");
          servers.damaged = Set.of();
          servers.admin.addMember(G0, "n1");
          assertThat(servers.count(ReplicaStatus::isReady)).startsWith(4L);
        });
  }

  @Test
  void moveShowsItsSnapshotAndEndsIfThatStalls() {
    simulate(
        1,
        servers -> {
          servers.paddingBytes = 1 << 20;
          LongStream.range(0, 25).forEach(i -> servers.increment(G0));
          servers.world.sleep(World.SECOND);
          var move = inBackground(servers, 5, admin -> admin.moveReplica(G0, N1, "n4"));
          assertThat(servers.world.await(move, 20 * World.SECOND)).isFalse();
          assertThat(servers.admin.execute(List.of("status")))
              .containsPattern("to=n4, totalBytes=\\d+, writtenBytes=[1-9]");
          servers.network.cut(
              FIRST.stream().map(host -> new Link(host, "n4")).toList(), World.FOREVER);
          assertThat(servers.world.await(move, 300 * World.SECOND)).isTrue();
          assertThatThrownBy(move::join).hasMessageContaining("n4 hasn't caught up");
          assertThatThrownBy(
                  () -> servers.admin.moveReplica(G0, NodeId.of("n4"), "n5"),
                  "a learner must not become a fourth voter")
              .hasMessageContaining("can't move");
        });
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void concurrentAdministratorsKeepThreeVoters(long seed) {
    simulate(
        seed,
        servers -> {
          servers.increment(G0);
          var all =
              CompletableFuture.allOf(
                  inBackground(servers, 15, admin -> admin.rebalance(FIRST)),
                  inBackground(servers, 15, admin -> admin.moveReplica(G0, N1, "n4")),
                  inBackground(servers, 15, admin -> admin.moveReplica(G0, N1, "n5")));
          assertThat(servers.world.await(all, 300 * World.SECOND)).isTrue();
          servers.admin.rebalance(FIRST);
          assertThat(servers.storing(G0)).isEqualTo(FIRST);
          assertThat(servers.increment(G0)).isEqualTo(2);
        });
  }

  private static CompletableFuture<Void> inBackground(
      Servers servers, int timeoutSeconds, Consumer<RaftAdmin> operation) {
    SimProcess operator = servers.world.newProcess("operator");
    RaftAdmin admin = RaftAdmin.of(servers.connect(operator, timeoutSeconds));
    return CompletableFuture.runAsync(() -> operation.accept(admin), operator::spawn);
  }

  @Test
  void leadersAreBalancedOverReadyVotersWithinPriorities() {
    simulate(
        1,
        servers -> {
          servers.admin.groups().forEach(group -> servers.admin.transferLeadership(group, N1));
          servers.admin.setPriority(G0, N1, 1);
          servers.crash("n3");
          servers.admin.balanceLeaders();
          assertThat(servers.count(ReplicaStatus::isLeader)).containsExactly(2L, 2L, 0L, 0L);
          assertThat(servers.count(replica -> replica.isLeader() && replica.group().equals(G0)))
              .startsWith(1L);
        });
  }

  @Test
  void administrationIsClosedByDefault() {
    simulate(
        1,
        servers -> {
          servers.allowsAdministration = false;
          servers.restart("n1");
          assertThatThrownBy(servers.admin::status)
              .hasMessageContaining("n1 doesn't allow administration");
        });
  }
}
