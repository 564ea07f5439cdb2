package io.balsa.raft.testkit.server;

import static java.util.function.Predicate.not;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The cluster changes while a group is deleted. */
@Tag("slow")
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
    String host = hostOfOnlyOrdinaryGroups();
    List<String> groups = groupsOn(host);
    servers.crash(host);
    groups.forEach(servers.admin()::deleteGroup);
    servers.admin().removeHost(host);

    assertThatThrownBy(() -> servers.admin().createGroup(groups.get(0)))
        .hasMessageContaining("[" + host + "] haven't confirmed");
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.contains("name it as lost"));

    assertThat(servers.admin().recover(List.of(host))).isEmpty();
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

    servers.awaitReady();
    assertNameIsBlockedBy("n3", "a");
  }

  /** The earlier directory may return, and would then serve the deleted group beside the new one (cluster seed 611). */
  @Test
  void emptyDirectoryDoesNotReleaseTheName() {
    servers.settings = (host, builder) -> builder.replicas(1);
    servers.install();
    String host = hostOfOnlyOrdinaryGroups();
    List<String> groups = groupsOn(host);
    servers.wipe(host);
    groups.forEach(servers.admin()::deleteGroup);

    servers.awaitReady();
    assertNameIsBlockedBy(host, groups.get(0));
  }

  /** A recovery has made the survivor the only voter, but the metadata still shows three voters, of which it would be a minority. */
  @Test
  void emptiedSurvivorOfAnUnreportedRecoveryDoesNotReleaseTheName() {
    servers.install();
    for (String host : List.of("n4", "n5")) {
      servers.start(host);
      servers.admin().addHost(host, host);
      servers.awaitReady();
    }
    String name =
        groupsOn("n4").stream()
            .filter(groupsOn("n5")::contains)
            .filter(Servers.GROUPS::contains)
            .findAny()
            .orElseThrow();
    String survivor =
        Servers.FIRST.stream()
            .filter(host -> groupsOn(host).contains(name))
            .findAny()
            .orElseThrow();
    servers.crash("n4", "n5");
    groupsOn(survivor).stream()
        .filter(not(List.of(name, "balsa.metadata")::contains))
        .forEach(servers.admin()::deleteGroup);
    servers.network.cut(LinkSets.between(List.of(survivor), Servers.FIRST), 30 * World.SECOND);
    assertThat(servers.admin().recover(List.of("n4", "n5"))).contains(name);
    servers.wipe(survivor, "n4", "n5");
    world.sleep(30 * World.SECOND);

    servers.admin().deleteGroup(name);

    assertNameIsBlockedBy(survivor, name);
  }

  /**
   * The host's former directory may return, and form a majority with a directory that the metadata doesn't know, such as a later
   * one of a witness.
   */
  @Test
  void emptyDirectoryOfAMinorityDoesNotReleaseTheName() {
    servers.install();
    servers.crash("n3");
    servers.admin().deleteGroup("a");
    servers.wipe("n3");

    servers.awaitReady();
    assertNameIsBlockedBy("n3", "a");
  }

  @Test
  void releaseOfANameDoesNotExcuseASilentHost() {
    servers.install();
    assertThatThrownBy(() -> servers.admin().releaseName("a"))
        .hasMessageContaining("no deleted group");
    servers.crash("n3");
    servers.admin().deleteGroup("a");

    servers.admin().releaseName("a");

    assertThatThrownBy(() -> servers.admin().createGroup("a"))
        .hasMessageContaining("[n3] haven't confirmed");
  }

  @Test
  void recoveryReleasesMoreNamesThanFitInOneCommand() {
    servers.settings =
        (host, builder) -> builder.config(RaftConfig.builder().commandBytesMax(1024).build());
    servers.install();
    List<String> names = IntStream.range(0, 12).mapToObj(i -> "g" + i).toList();
    names.forEach(servers.admin()::createGroup);
    servers.crash("n3");
    names.forEach(servers.admin()::deleteGroup);
    servers.wipe("n3");
    servers.awaitReady();

    assertThat(servers.admin().recover(List.of("n3"))).isEmpty();

    names.forEach(servers.admin()::createGroup);
  }

  @Test
  void refilledHostReleasesTheName() {
    servers.install();
    servers.wipe("n3");
    servers.awaitReady();
    servers.admin().deleteGroup("a");

    servers.admin().createGroup("a");

    assertThat(servers.add("a", 1)).isEqualTo(1);
  }

  /** A regression test for seed 86 of the cluster simulation. */
  @Test
  void statusAdvisesOnAPlaceOfARemovedHost() {
    servers.install();
    servers.admin().deleteGroup("a");
    servers.admin().setReplicas(2);
    servers.admin().removeHost("n3");
    servers.awaitReady();
    servers.admin().setReplicas(3);

    servers.admin().undeleteGroup("a");

    assertThatThrownBy(servers::awaitReady)
        .hasMessageContaining("a still has places on the removed hosts [n3]");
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
    // By then, n3 has the request. It would pass a repetition on to the others.
    world.after(
        3 * World.SECOND,
        () ->
            servers.network.cut(
                LinkSets.between(List.of("client"), List.of("n3")), 47 * World.SECOND));
    assertThatThrownBy(() -> servers.admin().deleteGroup("a"))
        .isInstanceOf(OutcomeUnknownException.class);

    servers.server("n1").admin().undeleteGroup("a");
    world.sleep(60 * World.SECOND);

    assertThat(servers.add("a", 1)).isEqualTo(1001);
  }

  private void assertNameIsBlockedBy(String host, String group) {
    assertThatThrownBy(() -> servers.admin().createGroup(group))
        .hasMessageContaining("former directories of [" + host + "] may still serve");

    servers.admin().releaseName(group);
    servers.admin().createGroup(group);
    assertThat(servers.add(group, 1)).isEqualTo(1);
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

  /**
   * Returns a host without replicas of the built-in groups, which have further rules. It must be searched, because the placement
   * depends on the groups' random ids.
   */
  private String hostOfOnlyOrdinaryGroups() {
    return Servers.FIRST.stream()
        .filter(host -> groupsOn(host).stream().noneMatch(group -> group.startsWith("balsa.")))
        .findFirst()
        .orElseThrow();
  }

  private List<String> groupsOn(String host) {
    return servers.admin().status().groups().stream()
        .filter(group -> group.places().contains(host))
        .map(ClusterStatus.Group::name)
        .toList();
  }
}
