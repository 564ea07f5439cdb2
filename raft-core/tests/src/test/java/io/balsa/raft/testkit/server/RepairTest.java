package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolder.Part;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Directories and replicas that are damaged, rolled back or empty. */
@Tag("slow")
final class RepairTest extends RepairFixture {
  private void assertVotesAgain() {
    servers.awaitReady();
    assertThat(servers.server("n3").whyNotReady()).isEmpty();
    servers.crash("n1");
    assertThat(servers.sums()).containsOnly(1000L);
  }

  @Test
  void damagedLogIsSetAsideAndRefilled() throws IOException {
    world.sleep(12 * World.SECOND); // The metadata group becomes quiescent.
    damage("log/identity");

    servers.start("n3");

    assertVotesAgain();
    awaitProof();
    assertThat(formerFiles(Reason.DAMAGED_LOG, Part.LOG)).contains("identity");
    assertThat(files("superseded/" + files("superseded").getFirst()))
        .doesNotContain("snapshots", "state");
  }

  private void awaitProof() {
    RaftServer n3 = servers.server("n3");
    assertThat(
            world.await(
                () -> n3.formerData().getLast().reason() == Reason.DAMAGED_LOG, 10 * World.SECOND))
        .isTrue();
  }

  @Test
  void unreadableLogKeepsAllDataAndShowsInTheStatus() throws IOException {
    Path snapshot = Path.of(takeSnapshot("a"));
    damage("log/store");

    servers.start("n3");

    assertVotesAgain();
    world.sleep(10 * World.SECOND);
    assertThat(servers.server("n3").formerData())
        .extracting(FormerData::reason)
        .containsExactly(Reason.DAMAGED_LOG_UNPROVEN);
    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.SNAPSHOTS))
        .contains(String.valueOf(snapshot.getFileName()));
  }

  @Test
  void logThatHasLostItsIdentityIsSetAsideAndRefilled() throws IOException {
    servers.crash("n3");
    servers.disk("n3").files().remove(Servers.DATA.resolve("log/identity"));

    servers.start("n3");

    assertVotesAgain();
    awaitProof();
    assertThat(formerFiles(Reason.DAMAGED_LOG, Part.LOG)).isNotEmpty();
  }

  @Test
  void recordedDamageKeepsTheHostDownUntilAQuorumOrTheOperatorDecides() throws IOException {
    servers.crash("n2", "n3");
    new DirectoryRepair(servers.disk("n3").files(), Servers.DATA).recordDamage("a test");

    assertThatThrownBy(() -> servers.start("n3")).hasMessageContaining("delete /data/repair");
    servers.crash("n3");
    servers.disk("n3").files().remove(Servers.DATA.resolve("repair"));
    servers.start("n3");

    assertThat(servers.sums()).containsOnly(1000L);
  }

  @Test
  void logThatVanishesStopsTheHostAndIsRepairedAtTheNextStart() throws IOException {
    servers.disk("n3").files().deleteAll(Servers.DATA.resolve("log"));
    assertThat(
            world.await(
                servers.server("n3").stopped()::isCompletedExceptionally, 60 * World.SECOND))
        .isTrue();
    servers.crash("n3");
    assertThat(new DirectoryRepair(servers.disk("n3").files(), Servers.DATA).state())
        .isEqualTo(DirectoryRepair.State.DAMAGED);

    servers.start("n3");

    assertVotesAgain();
  }

  @Test
  void missingLogIsRefilledOnlyWithTheSetting() throws IOException {
    servers.crash("n3");
    servers.disk("n3").files().deleteAll(Servers.DATA.resolve("log"));
    assertThatThrownBy(() -> servers.start("n3")).hasMessageContaining("Mount its volume");
    servers.crash("n3");
    servers.refillsEmptyDirectories = true;

    servers.start("n3");

    assertVotesAgain();
  }

  @Test
  void missingLogIsNoticedIfOnlyTheMetadataHasASnapshot() throws IOException {
    servers.settings =
        (host, builder) -> builder.config(RaftConfig.builder().snapshotEveryEntries(1).build());
    servers.crash("n3");
    servers.start("n3");
    Path snapshot = Servers.DATA.resolve("snapshots/0.snapshot");
    assertThat(world.await(() -> servers.disk("n3").files().exists(snapshot), 60 * World.SECOND))
        .isTrue();
    servers.crash("n3");
    servers.disk("n3").files().deleteAll(Servers.DATA.resolve("replicas"));
    servers.disk("n3").files().deleteAll(Servers.DATA.resolve("log"));

    assertThatThrownBy(() -> servers.start("n3")).hasMessageContaining("Mount its volume");
  }

  @Test
  void repairContinuesAfterPowerFailuresAndKeepsADeletedGroup() throws IOException {
    servers.admin().createGroup("old");
    servers.awaitReady();
    Path snapshot = Path.of(takeSnapshot("old"));
    servers.admin().deleteGroup("old");
    servers.awaitReady();
    damage("log/identity");
    SimDisk disk = servers.disk("n3");

    boolean hasStarted = false;
    for (int change = 1; !hasStarted; change += 2) {
      assertThat(change).isLessThan(200);
      disk.beforeChange(change, disk::losePower);
      var start = servers.launch("n3", "n3");
      world.sleep(World.SECOND / 2);
      hasStarted = start.isDone() && !start.isCompletedExceptionally();
      disk.heal();
      disk.losePower();
    }

    servers.start("n3");
    assertVotesAgain();
    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.SNAPSHOTS))
        .contains(String.valueOf(snapshot.getFileName()));
  }

  @Test
  void logWithTheOnlyCopyOfAGroupStaysInPlace() throws IOException {
    servers.admin().setReplicas(1);
    servers.awaitReady();
    List<String> states = files("state");
    damage("log/identity");

    assertThatThrownBy(() -> servers.start("n3"))
        .hasMessageContainingAll("can't be repaired", "no leader of");

    assertThat(files("state")).isNotEmpty().isEqualTo(states);
    assertThat(files("log")).contains("identity");
  }

  @Test
  void groupWhoseMarkHasVanishedKeepsItsFiles() throws IOException {
    Path snapshot = Path.of(takeSnapshot("a"));
    damage("log/identity");
    servers.disk("n3").files().deleteAll(Servers.DATA.resolve("replicas"));

    servers.start("n3");

    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.SNAPSHOTS))
        .contains(String.valueOf(snapshot.getFileName()));
  }

  @Test
  void hostThatHasLostTheRecordOfItsClusterKeepsItsFiles() throws IOException {
    Path snapshot = Path.of(takeSnapshot("a"));
    damage("log/identity");
    servers.disk("n3").files().remove(Servers.DATA.resolve("cluster"));

    servers.start("n3");

    assertVotesAgain();
    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.SNAPSHOTS))
        .contains(String.valueOf(snapshot.getFileName()));
  }

  @Test
  void logAtAMountPointIsSetAsideOnItsVolume() throws IOException {
    servers.mounts = SeparateVolumes::new;
    damage("log/identity");
    servers.disk("n3").files().createDirectories(Servers.DATA.resolve("state/lost+found"));
    servers.start("n3");

    assertVotesAgain();
    awaitProof();
    assertThat(files("log/log.kept-1")).contains("identity");
    assertThat(files("state")).contains("lost+found").noneMatch(name -> name.contains("kept"));
  }

  @Test
  void replicaBelowAMountPointIsKeptOnItsVolumeForTheRetention() throws IOException {
    servers.mounts = SeparateVolumes::new;
    damage(takeSnapshot("a"));
    servers.settings = (host, builder) -> builder.retention(Duration.ofSeconds(20));
    servers.start("n3");

    servers.awaitReady();
    assertThat(files("state")).contains("superseded-" + files("superseded").get(0));
    world.sleep(20 * World.SECOND);
    assertThat(files("state")).noneMatch(name -> name.startsWith("superseded"));
  }

  @Test
  void damagedCopyIsNotRepaired() {
    damage("log/identity");
    servers.disk("copy").restore(servers.disk("n3").copy());
    servers.seeds = "n1=n1,n2=n2";

    assertThatThrownBy(() -> servers.start("n3", "copy")).hasMessageContaining("may be a copy");
  }

  @Test
  void damagedReplicaWaitsForAQuorumWhileTheOthersServe() throws IOException {
    damage(takeSnapshot("a"));
    servers.crash("n2");

    servers.start("n3");
    world.sleep(10 * World.SECOND);
    assertThat(servers.add("b", 0)).isEqualTo(1000);
    assertThat(files("superseded")).isEmpty();

    servers.start("n2");
    assertVotesAgain();
    assertThat(files("superseded")).hasSize(1);
  }

  @Test
  void copyThatDoesNotFitIsDeletedAndRepeatedLater() throws IOException {
    damage(takeSnapshot("a"));
    AtomicBoolean hasRoom = refuseCopiesOf("a");
    servers.start("n3");
    world.sleep(10 * World.SECOND);

    assertThat(files("superseded")).isEmpty();
    assertThat(servers.admin().status().pending()).anyMatch(line -> line.contains("Make room"));
    hasRoom.set(true);
    world.sleep(50 * World.SECOND);
    assertVotesAgain();
  }

  @Test
  void damageThatCannotBeRecordedDelaysNoOtherGroup() {
    damage(takeSnapshot("a"));
    refuseNewNames("/damaged/");
    servers.start("n3");
    world.sleep(10 * World.SECOND);

    servers.admin().createGroup("later");

    assertThat(world.await(() -> replicasOfN3.containsKey("later"), 30 * World.SECOND)).isTrue();
  }

  @Test
  void deletionThatCannotBeRecordedBlocksOnlyTheNameOfItsGroup() {
    refuseRecords();
    servers.restart("n3");
    servers.awaitReady();
    Servers.GROUPS.forEach(servers.admin()::deleteGroup);
    world.sleep(10 * World.SECOND);
    List<String> later = IntStream.range(0, 10).mapToObj(number -> "later" + number).toList();

    later.forEach(servers.admin()::createGroup);
    world.sleep(10 * World.SECOND);

    assertThat(replicasOfN3.keySet()).containsAll(later);
    assertThatThrownBy(() -> servers.admin().createGroup("a"))
        .as("a restart of n3 would open its replica again")
        .hasMessageContaining("[n3] haven't confirmed");
  }

  @Test
  void recoveryWaitsUntilAFormerHostOfADeletedGroupHasRecordedTheDeletion() {
    AtomicBoolean hasRoom = refuseRecords();
    servers.admin().transferLeadership("a", "n1");
    servers.crash("n3");
    servers.admin().setReplicas("a", 1);
    world.sleep(30 * World.SECOND);
    servers.admin().deleteGroup("a");
    servers.start("n3");
    world.sleep(10 * World.SECOND);
    servers.crash("n1", "n2");

    assertThatThrownBy(() -> servers.admin().recover(List.of("n1", "n2")))
        .hasMessageContaining("n3 hasn't reported its groups");

    hasRoom.set(true);
    servers.admin().recover(List.of("n1", "n2"));
    assertThat(servers.add("b", 0)).isEqualTo(1000);
  }

  @Test
  void repairOfTheLogKeepsAnUnfinishedCopyOfAReplica() throws IOException {
    Path copy =
        Servers.DATA.resolve(
            "superseded/"
                + Objects.requireNonNull(replicasOfN3.get("a")).status().group()
                + ".tmp");
    damage("log/identity");
    servers.disk("n3").files().createDirectories(copy.resolve("log"));
    servers.settings = (host, builder) -> builder.retention(Duration.ofSeconds(20));

    servers.start("n3");
    servers.awaitReady();
    world.sleep(60 * World.SECOND);

    assertThat(files("superseded")).filteredOn(name -> name.contains("-unfinished-")).hasSize(1);
    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.STATE))
        .as("the copy has no state yet")
        .isNotEmpty();
  }

  @Test
  void damagedMetadataIsRepairedLikeAnyReplica() {
    IntStream.range(0, 25).forEach(change -> servers.admin().setReplicas(3));
    world.sleep(15 * World.SECOND);
    damage("/0.snapshot");

    assertThat(servers.start("n3").whyNotReady()).isPresent();

    assertVotesAgain();
  }

  @Test
  void thirdRepairOfAReplicaWaitsForTenMinutesAndTwoCopiesAreKept() throws IOException {
    String ofRecovery =
        Objects.requireNonNull(replicasOfN3.get("a")).status().group()
            + "-"
            + SimProcess.EPOCH_MILLIS;
    servers
        .disk("n3")
        .files()
        .createDirectories(Servers.DATA.resolve("superseded").resolve(ofRecovery));
    for (int round = 1; round <= 3; round++) {
      servers.awaitReady();
      world.sleep(2 * World.SECOND); // The host sees that the group has the last copy's commands.
      damage(takeSnapshot("a"));
      servers.start("n3");
    }
    world.sleep(10 * World.SECOND);
    assertThat(files("superseded")).hasSize(3);
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.contains("Replace the disk"));
    servers.jumpWallClock("n3", Duration.ofMinutes(10));
    servers.awaitReady();
    assertThat(files("superseded")).hasSize(3).contains(ofRecovery);
  }

  @Test
  void rolledBackReplicasAreRepairedWithoutARestart() throws IOException {
    // The preferred leaders take over. Only another host's leader can notice the rollback.
    world.sleep(10 * World.SECOND);
    var image = servers.disk("n3").copy();
    servers.sums();
    servers.admin().setReplicas(3);
    world.sleep(World.SECOND);
    servers.disk("n3").restore(image);

    servers.start("n3");

    assertVotesAgain();
    assertThat(files("superseded")).isNotEmpty();
  }

  /**
   * After n3's disk is rolled back, only n1 has a committed command, and n1 stops. n3 must not elect n2 in that group, because n2
   * has already revealed the rollback as the leader of another group.
   */
  @Test
  void rolledBackHostElectsNoLeaderInItsOtherGroups() {
    world.sleep(10 * World.SECOND); // The preferred leaders take over.
    String ofN1 = groupLedBy("n1");
    String ofN2 = groupLedBy("n2");
    var image = servers.disk("n3").copy();
    servers.add(ofN2, 1);
    servers.add(ofN1, 0);
    servers.network.cut(LinkSets.between(List.of("n1"), List.of("n2")), World.FOREVER);
    world.join(servers.server("n1").group(ofN1).propose(Bytes.ofLong(1)));
    servers.crash("n1");
    servers.disk("n3").restore(image);
    servers.start("n3");
    world.sleep(10 * World.SECOND);
    List<String> pending = servers.admin().status().pending();

    servers.network.healAll();
    servers.start("n1");
    servers.awaitReady();

    assertThat(servers.add(ofN1, 0)).isEqualTo(1001);
    assertThat(pending).anyMatch(line -> line.contains("n3 was rolled back"));
  }

  @Test
  void provenRollbackOutlastsARestart() {
    world.sleep(10 * World.SECOND);
    String group = groupLedBy("n1");
    var image = servers.disk("n3").copy();
    servers.crash("n2");
    servers.add(group, 1);
    servers.disk("n3").restore(image);
    servers.start("n3");
    world.sleep(World.SECOND);

    servers.crash("n1", "n3");
    List.of("n2", "n3").forEach(servers::start);
    world.sleep(10 * World.SECOND);
    List<String> pending = servers.admin().status().pending();
    servers.start("n1");
    servers.awaitReady();

    assertThat(servers.add(group, 0)).isEqualTo(1001);
    assertThat(pending).anyMatch(line -> line.contains("create the empty file /data/replicas/"));
  }

  private String groupLedBy(String host) {
    return servers.admin().status().groups().stream()
        .filter(group ->
            Servers.GROUPS.contains(group.name()) && group.leader().equals(Optional.of(host)))
        .findFirst()
        .orElseThrow()
        .name();
  }

  @Test
  void emptyDirectoryIsRefilledOnlyWithTheSetting() {
    servers.wipe("n3");
    world.sleep(10 * World.SECOND);
    assertThat(servers.server("n3").whyNotReady()).isPresent();
    assertThat(servers.admin().status().pending())
        .anyMatch(line -> line.contains("Mount its volume"));

    servers.crash("n3");
    servers.refillsEmptyDirectories = true;
    servers.start("n3");

    assertVotesAgain();
  }
}
