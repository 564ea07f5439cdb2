package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The host n1 was rolled back to when it was the only one, and yields to n2 and n3. A heartbeat of their next leader shows no
 * contradiction, so n1 follows that leader for a round trip, until the first append request arrives.
 */
final class SplitOffHostTest {
  private static final String READY = "ready";
  private static final String LEADERLESS =
      "the replica of balsa.metadata on n1 has no leader, or hasn't caught up";
  private static final String SPLIT_OFF =
      "other hosts have another history than n1; see RaftAdmin.status";

  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @BeforeEach
  void rollBackN1() {
    world.onLoggedFailure(failure -> {});
    servers.declaredGroups = List.of();
    servers.seeds = "n1=n1";
    servers.start("n1");
    servers.admin().bootstrap();
    servers.admin().setReplicas(1);
    servers.awaitReady();
    servers.crash("n1");
    MemoryDisk image = servers.disk("n1").copy();

    servers.start("n1");
    servers.grow("n2", "n3");
    servers
        .admin()
        .setReplicas("balsa.locks", 1); // Only the metadata group meets the other history.
    servers.admin().setReplicas(3);
    servers.awaitReady();
    servers.crash("n1", "n2", "n3");

    servers.disk("n1").restore(image);
    servers.seeds =
        "n1=n1,n2=n2,n3=n3"; // The simulated transport answers only hosts that it knows.
    servers.start("n1");
    awaitReadinessOfN1(READY);
    servers.start("n2");
    servers.start("n3");
  }

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @Test
  void hostThatHasJustYieldedStaysUnreadyWhenTheOthersElectAnotherLeader() {
    awaitReadinessOfN1(LEADERLESS);
    world.sleep(World.SECOND / 2); // It yields at one of the leader's next heartbeats.

    assertThat(readinessOfN1AfterAnElection()).containsExactly(LEADERLESS, SPLIT_OFF);
  }

  @Test
  void hostStaysSplitOffWhenTheOthersElectAnotherLeader() {
    awaitReadinessOfN1(SPLIT_OFF);

    assertThat(readinessOfN1AfterAnElection()).containsExactly(SPLIT_OFF);
  }

  /**
   * Lets n2 and n3 hold an election while n1 is cut off, so that n1 misses the new leader's first append request. Returns what n1
   * reports during the ten seconds after the links have healed.
   */
  private Set<String> readinessOfN1AfterAnElection() {
    servers.network.cut(LinkSets.between(List.of("n1"), List.of("n2", "n3")), World.FOREVER);
    servers.restart("n2");
    servers.restart("n3");
    world.sleep(5 * World.SECOND / 2);
    servers.network.healAll();

    Set<String> reports = new LinkedHashSet<>();
    long end = world.now() + 10 * World.SECOND;
    while (world.now() < end) {
      reports.add(readinessOfN1());
      world.sleep(World.MILLI / 2);
    }
    return reports;
  }

  private void awaitReadinessOfN1(String expected) {
    assertThat(world.await(() -> readinessOfN1().equals(expected), 30 * World.SECOND))
        .as("n1 reports: %s", expected)
        .isTrue();
  }

  private String readinessOfN1() {
    return servers.server("n1").whyNotReady().orElse(READY);
  }
}
