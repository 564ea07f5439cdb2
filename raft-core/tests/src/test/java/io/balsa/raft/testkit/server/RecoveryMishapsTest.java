package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Participation;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A second failure before, during or after a recovery. */
@Tag("slow")
final class RecoveryMishapsTest {
  private static final List<Long> UNCHANGED = List.of(1000L, 1000L, 1000L, 1000L);

  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @Test
  void fencedMajorityIsRecoveredAfterTheSurvivorHasLostItsDisk() {
    servers.install();
    world.sleep(World.SECOND);
    servers.crash("n2", "n3");
    servers.admin().recover(List.of("n2", "n3"));
    Stream.of("n2", "n3").forEach(servers::start);
    world.sleep(10 * World.SECOND);
    servers.wipe("n1");

    servers.admin().recover(List.of("n1"));

    servers.awaitReady();
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  /** The group that n1 remembers has been deleted, so no member of it can contradict n1. */
  @Test
  void formerOnlyHostStopsServingWhenItLearnsOfARecovery() {
    servers.declaredGroups = List.of("a");
    servers.seeds = "n1=n1";
    servers.start("n1");
    servers.admin().bootstrap();
    servers.admin().setReplicas(1);
    servers.awaitReady();
    servers.crash("n1");
    MemoryDisk image = servers.disk("n1").copy();
    servers.start("n1");
    servers.grow("n2", "n3");
    servers.admin().setReplicas(3);
    servers.awaitReady();
    servers.wipe("n2", "n3");
    servers.admin().recover(List.of("n2", "n3"));
    servers.awaitReady();
    servers.admin().deleteGroup("a");
    world.sleep(10 * World.SECOND);

    servers.crash("n1");
    servers.disk("n1").restore(image);
    servers.seeds = "n1=n1,n2=n2,n3=n3";
    List<RaftNode<?>> opened = new ArrayList<>();
    servers.start("n1").onOpen("a", opened::add);

    assertThat(
            world.await(
                () -> !opened.isEmpty() && opened.getLast().stopped().isDone(), 30 * World.SECOND))
        .isTrue();
  }

  @Test
  void recoveryLeavesAReplicaThatHearsALeaderBeforeItStops() {
    servers.install();
    List<RaftNode<?>> opened = new ArrayList<>();
    servers.server("n3").onOpen("a", opened::add);
    world.sleep(World.SECOND);
    RaftNode<?> node = opened.get(0);
    CompletableFuture<Void> mayClose = new CompletableFuture<>();
    node.beforeClose(() -> world.join(mayClose));
    servers.network.cut(
        LinkSets.between(List.of("n3", "client"), List.of("n1", "n2")), World.FOREVER);
    assertThatThrownBy(() -> servers.admin().recover(List.of("n1", "n2")))
        .hasMessageContaining("not finished");
    servers.network.healAll();
    assertThat(world.await(() -> node.status().leader().isPresent(), 30 * World.SECOND)).isTrue();

    mayClose.complete(null);

    assertThat(world.await(() -> opened.size() > 1, World.SECOND)).isTrue();
    assertThat(opened.get(1).status().membership().voters()).hasSize(3);
  }

  @Test
  void clusterIsNotReadyWhileALostRecoveryFencesAVoter() {
    servers.install();
    world.sleep(World.SECOND);
    servers.crash("n2", "n3");
    servers.admin().recover(List.of("n2", "n3"));
    servers.start("n2");
    world.sleep(10 * World.SECOND);
    servers.wipe("n1");
    world.sleep(World.SECOND); // A message of n1 that is still in flight would also fence n3.
    servers.start("n3");
    world.sleep(30 * World.SECOND);

    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.matches("n2 .*Restart it"));

    servers.crash("n2");
    servers.start("n2");
    servers.awaitReady();
  }

  @Test
  void statusNamesAHostWhoseTermsComeFromARivalRecovery() {
    servers.install();
    world.sleep(World.SECOND);
    servers.crash("n1", "n2");
    servers.admin().recover(List.of("n1", "n2"));
    servers.wipe("n2");
    world.sleep(20 * World.SECOND);
    servers.crash("n2", "n3");
    servers.start("n1");
    servers.admin().recover(List.of("n2", "n3"));
    servers.wipe("n3");
    servers.start("n2");
    assertThatThrownBy(() -> servers.admin().recover(List.of()))
        .hasMessageContaining("see the status");

    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.matches("n2 .*Start it with an empty directory"))
        .noneMatch(line -> line.contains("call recover again"));

    servers.wipe("n2");
    servers.awaitReady();
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  @Test
  void statusAsksForSeedsIfOnlyEmptiedHostsAnswer() {
    servers.install();
    servers.wipe("n1", "n2");
    world.sleep(10 * World.SECOND);
    servers.crash("n3");

    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.matches("n1 .*seeds must name a running host with data"));
  }

  @Test
  void stateMachineThatOpensSlowlyDelaysOnlyItsOwnRecovery() {
    AtomicBoolean isSlow = new AtomicBoolean();
    CompletableFuture<Void> opened = new CompletableFuture<>();
    servers.settings =
        (host, builder) ->
            builder.group(
                "slow",
                directory -> {
                  if (isSlow.get()) {
                    world.join(opened);
                  }
                  return new Servers.Counter();
                });
    servers.install();
    servers.add("slow", 7);
    world.sleep(World.SECOND);
    servers.crash("n2", "n3");
    isSlow.set(true);

    assertThatThrownBy(() -> servers.admin().recover(List.of("n2", "n3")))
        .hasMessageContaining("not finished");
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
    servers.admin().deleteGroup("a");

    opened.complete(null);
    servers.admin().recover(List.of("n2", "n3"));
    assertThat(servers.add("slow", 0)).isEqualTo(7);
  }

  @Test
  void recoveryThatFindsTheDiskFullCanBeRepeated() {
    servers.install();
    world.sleep(10 * World.SECOND);
    servers.crash("n2", "n3");
    world.sleep(10 * World.SECOND);
    servers.disk("n1").fillCopyOnWrite(World.FOREVER);
    assertThatThrownBy(() -> servers.admin().recover(List.of("n2", "n3")))
        .hasMessageContaining("No space left");

    servers.disk("n1").heal();
    servers.admin().recover(List.of("n2", "n3"));

    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  /**
   * The stale replica on n3 still counts n2 as a voter. But n2 denies its vote, because it once had a longer log, which it has
   * deleted.
   */
  @Test
  void replicaThatIsBeingRefilledDoesNotCountAsPartOfAMajority() {
    servers.install();
    world.sleep(20 * World.SECOND);
    servers.crash("n3");
    servers.admin().setReplicas(1);
    world.sleep(10 * World.SECOND);
    CompletableFuture<Void> admitted = new CompletableFuture<>();
    servers
        .server("n2")
        .onOpen(
            "a",
            node ->
                node.addListener(status -> {
                  if (status.participation() == Participation.MEMBER) {
                    admitted.complete(null);
                  }
                }));
    servers.admin().setReplicas(2);
    world.join(admitted);
    servers.crash("n1");
    servers.start("n3");

    // Also names n2 as lost, because it has no data of the groups that haven't admitted it yet.
    assertThat(servers.admin().recover(List.of("n1", "n2"))).contains("a");
    assertThat(servers.sums()).isEqualTo(UNCHANGED);
  }

  /** The stale survivor doesn't know that the failed replica has become a voter. */
  @Test
  void recoveryWaitsForAReplicaThatCannotBeOpened() {
    servers.install();
    servers.admin().createGroup("e");
    servers.awaitReady();
    servers.crash("n1");
    servers.seeds += ",n4=n4";
    servers.start("n4");
    servers.admin().setReplicas(4);
    servers.admin().addHost("n4", "n4");
    world.sleep(20 * World.SECOND);
    servers.add("e", 1);
    servers.crash("n2", "n3", "n4");
    servers.start("n1");
    servers.settings =
        (host, builder) ->
            builder.groups((name, directory) -> {
              throw new IllegalStateException("a library is missing");
            });
    servers.start("n4");

    assertThatThrownBy(() -> servers.admin().recover(List.of("n2", "n3")))
        .hasMessageContaining("[n4] show no data of e");

    servers.settings = (host, builder) -> {};
    servers.crash("n4");
    servers.start("n4");
    servers.admin().recover(List.of("n2", "n3"));
    assertThat(servers.add("e", 0)).isEqualTo(1);
  }
}
