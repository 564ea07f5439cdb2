package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.world.World;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** States in which a cluster must not count as ready, and what its status says. */
@Tag("slow")
final class PendingStatusTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @Test
  void newClusterIsOnlyStarting() {
    FIRST.forEach(servers::start);
    servers.admin().bootstrap();

    assertThat(servers.admin().status().pending())
        .containsExactly("the cluster is starting, which needs a majority of its first hosts");
  }

  @Test
  void onlyVoterWithAFullDiskIsNotReady() {
    servers.settings = (host, builder) -> builder.replicas(1);
    servers.install();
    FIRST.forEach(host -> servers.disk(host).fill(World.FOREVER));
    var _ = servers.client().group("a").propose(Bytes.wrap(new byte[1 << 20]));
    world.sleep(10 * World.SECOND);

    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.contains("the disk is full"));
  }

  /** The simulated transport can't answer unknown callers, and no known host is left to introduce the new one. */
  @Test
  void statusNamesTheSeedThatAReturningHostNeedsForAMajority() {
    servers.install();
    servers.crash("n2");
    servers.start("n4");
    servers.admin().addHost("n4", "n4");
    world.sleep(10 * World.SECOND);
    servers.admin().removeHost("n3");
    world.sleep(30 * World.SECOND);
    servers.crash("n1", "n3");
    servers.start("n2");

    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.startsWith("n2 has missed the addition of [n4]"));

    servers.seeds += ",n4=n4";
    servers.crash("n2");
    servers.start("n2");
    servers.admin().setReplicas(2);
    assertThat(servers.admin().status().replicas()).isEqualTo(2);
  }

  @Test
  void hostThatNoConfigurationListsIsPendingBeforeItsRemovalBegins() {
    servers.settings = (host, builder) -> builder.replicas(2).hosts(servers.seeds);
    servers.install();
    servers.settings = (host, builder) -> builder.hosts("n1=n1,n2=n2");
    servers.crash("n1", "n2", "n3");
    for (String host : FIRST) {
      servers.start(host);
      servers.stallAgent(host, 20 * World.SECOND);
    }
    world.sleep(10 * World.SECOND);

    assertThat(servers.admin().status().pending()).containsExactly("n3 isn't leaving yet");

    servers.awaitReady();
  }
}
