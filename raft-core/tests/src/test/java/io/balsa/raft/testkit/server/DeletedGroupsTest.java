package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The cluster changes while a group is deleted. */
final class DeletedGroupsTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @Test
  void silentHostThatCanStillServeADeletedGroupStaysUntilItIsNamedAsLost() {
    servers.settings = (host, builder) -> builder.replicas(1);
    servers.install();
    List<String> groups = groupsOn("n2");
    servers.crash("n2");
    groups.forEach(servers.admin()::deleteGroup);
    servers.admin().removeHost("n2");

    assertThatThrownBy(() -> servers.admin().createGroup(groups.get(0)))
        .hasMessageContaining("[n2] haven't confirmed");
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.contains("name it as lost"));

    assertThat(servers.admin().recover(List.of("n2"))).isEmpty();
    servers.admin().createGroup(groups.get(0));
    servers.awaitReady();
  }

  @Test
  void silentMinorityOfADeletedGroupIsRemoved() {
    removeHostOfDeletedGroup();

    assertThat(servers.admin().status().hosts())
        .extracting(ClusterStatus.Host::name)
        .doesNotContain("n3");
  }

  @Test
  void groupThatIsDeletedAgainDoesNotWaitForARemovedHost() {
    removeHostOfDeletedGroup();
    servers.stallAgent("n2", 10 * World.SECOND); // The group can't move yet.
    servers.admin().undeleteGroup("a");
    servers.admin().deleteGroup("a");

    servers.admin().createGroup("a");
    assertThat(servers.add("a", 1)).isEqualTo(1);
  }

  @Test
  void startRemovesTheMarkOfAnInterruptedDeletion() throws IOException {
    servers.install();
    servers.crash("n1");
    Disk files = servers.disk("n1").files();
    Path running = Servers.DATA.resolve("groups");
    Path deleted = Servers.DATA.resolve("deleted");
    String id = files.list(running).get(0);
    files.replace(deleted, id, files.read(running.resolve(id)));

    servers.start("n1");

    assertThat(files.list(deleted)).isEmpty();
  }

  @Test
  void undeletedGroupReplacesAMemberThatHasBecomeAWitness() {
    servers.install();
    servers.admin().deleteGroup("a");
    servers.admin().setReplicas(2);
    servers.admin().removeHost("n3");
    servers.awaitReady();
    servers.settings = (host, builder) -> builder.witness();
    servers.wipe("n3");
    servers.admin().addHost("n3", "n3");
    servers.admin().setReplicas(3);
    servers.awaitReady();

    servers.admin().undeleteGroup("a");

    servers.awaitReady();
    assertThat(servers.add("a", 1)).isEqualTo(1001);
  }

  @Test
  void groupIsUndeletedAfterAnotherHasHadItsName() {
    servers.install();
    servers.admin().deleteGroup("a");
    Instant before = servers.admin().status().groups().get(0).deletedAt().orElseThrow();
    servers.admin().createGroup("a");
    assertThatThrownBy(() -> servers.admin().undeleteGroup("a"))
        .hasMessageContaining("Delete it first");

    servers.admin().deleteGroup("a");
    servers.admin().undeleteGroup("a", before);

    assertThat(servers.add("a", 1)).isEqualTo(1001);
  }

  @Test
  void deletionThatHasTimedOutDoesNotOvertakeItsUndeletion() {
    servers.install();
    servers.stallAgent("n3", 60 * World.SECOND);
    servers.network.cut(
        LinkSets.between(List.of("client"), List.of("n1", "n2")), 50 * World.SECOND);
    assertThatThrownBy(() -> servers.admin().deleteGroup("a")).hasMessageContaining("not finished");

    servers.server("n1").admin().undeleteGroup("a");
    world.sleep(60 * World.SECOND);

    assertThat(servers.add("a", 1)).isEqualTo(1001);
  }

  private void removeHostOfDeletedGroup() {
    servers.install();
    servers.crash("n3");
    servers.admin().deleteGroup("a");
    servers.start("n4");
    servers.admin().addHost("n4", "n4");
    world.await(() -> servers.server("n4").whyNotReady().isEmpty(), 60 * World.SECOND);
    servers.admin().removeHost("n3");
    servers.awaitReady();
  }

  private List<String> groupsOn(String host) {
    return servers.admin().status().groups().stream()
        .filter(group -> group.places().contains(host))
        .map(ClusterStatus.Group::name)
        .toList();
  }
}
