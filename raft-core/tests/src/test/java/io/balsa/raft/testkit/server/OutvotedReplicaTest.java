package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolder;
import io.balsa.raft.server.former.FormerFolder.Part;
import io.balsa.raft.server.former.FormerFolders;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica has commands that a rolled-back majority has lost. Its host must keep a copy, whatever happens to the group. */
@Tag("slow")
final class OutvotedReplicaTest extends RepairFixture {
  /** Rolls n1 and n2 back, and starts n3, whose replica of the group "a" they then outvote. */
  private void outvoteN3() {
    outvoteN3(List.of("a"));
  }

  private void outvoteN3(List<String> groups) {
    Runnable rollBack = prepareRollback(groups);
    List.of("n1", "n2", "n3").forEach(servers::crash);
    rollBack.run();
    servers.start("n3");
  }

  /** Adds 7 in each group. Returns the step that starts the crashed hosts n1 and n2 without these commands, and lets them commit others. */
  private Runnable prepareRollback(List<String> groups) {
    Map<String, MemoryDisk> images =
        Map.of("n1", servers.disk("n1").copy(), "n2", servers.disk("n2").copy());
    groups.forEach(group -> servers.add(group, 7));
    groups.forEach(this::takeSnapshot);
    return () -> {
      for (String host : List.of("n1", "n2")) {
        servers.disk(host).restore(Objects.requireNonNull(images.get(host)));
        servers.start(host);
      }
      groups.forEach(
          group -> world.join(servers.server("n1").group(group).propose(Bytes.ofLong(0))));
    };
  }

  /** Returns the names of the copies that n3 keeps once it has repaired its outvoted replicas. */
  private List<String> outvoteAndRepairN3() throws IOException {
    outvoteN3();
    servers.awaitReady();
    assertThat(files("superseded")).isNotEmpty();
    return files("superseded");
  }

  @Test
  void outvotedReplicaThatMovesAwayIsCopiedBeforeItIsDeleted() throws IOException {
    assertMoveKeepsOutvotedReplica(refuseCopiesOf("a"));
  }

  @Test
  void outvotedReplicaThatCouldNotBeRecordedIsCopiedAfterAMove() throws IOException {
    assertMoveKeepsOutvotedReplica(refuseRecords());
  }

  @Test
  void repeatedDeletionAfterAMoveKeepsTheFirstCopy() throws IOException {
    AtomicBoolean hasRoom = refuseNewNames("-outvoted-");
    AtomicBoolean hasRoomForCopy = refuseCopiesOf("a");
    world.after(60 * World.SECOND, () -> hasRoomForCopy.set(true));

    assertMoveKeepsOutvotedReplica(hasRoom);
  }

  /** Moves a group away from n3 while a full disk holds up the repair of its outvoted replica, and then makes room. */
  private void assertMoveKeepsOutvotedReplica(AtomicBoolean hasRoom) throws IOException {
    int stored = servers.stored("n3");
    outvoteN3();
    world.sleep(10 * World.SECOND);
    servers.admin().transferLeadership("a", "n1");
    servers.admin().setReplicas("a", 1);
    world.sleep(150 * World.SECOND);

    hasRoom.set(true);

    assertThat(world.await(() -> servers.stored("n3") < stored, 120 * World.SECOND)).isTrue();
    servers.crash("n3");
    assertThat(servers.supersededSums("n3")).containsExactly(1007L);
  }

  @Test
  void replicaThatMovesAwayBeforeItHearsOfTheRollbackIsKept() throws IOException {
    rollBackWhileN3IsDown();
    moveFromN3("a");

    servers.start("n3");

    assertKeepsForGood(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 60})
  void replicaWhoseGroupIsDeletedBeforeItHearsOfTheRollbackIsKept(int secondsDown)
      throws IOException {
    rollBackWhileN3IsDown();
    servers.admin().deleteGroup("a");
    world.sleep(secondsDown * World.SECOND);

    servers.start("n3");

    assertKeepsForGood(1);
  }

  @Test
  void replicaThatIsDamagedBeforeItHearsOfTheRollbackIsKept() throws IOException {
    String snapshot = takeSnapshot("a");
    rollBackWhileN3IsDown();
    damage(snapshot);

    servers.start("n3");
    world.sleep(120 * World.SECOND);

    assertThat(new FormerFolders(servers.disk("n3").files(), Servers.DATA).list())
        .extracting(FormerFolder::reason)
        .containsExactly(Reason.UNPROVEN);
  }

  @Test
  void logThatIsDamagedBeforeItHearsOfTheRollbackIsKeptWithAllData() throws IOException {
    Path snapshot = Path.of(takeSnapshot("a"));
    rollBackWhileN3IsDown();
    damage("log/identity");

    servers.start("n3");
    servers.awaitReady();
    world.sleep(60 * World.SECOND);

    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.SNAPSHOTS))
        .contains(String.valueOf(snapshot.getFileName()));
    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.STATE)).isNotEmpty();
  }

  @Test
  void ownReportOfADeletedGroupIsNoProof() throws IOException {
    rollBackWhileN3IsDown();
    refuseRecords(); // Keeps n1 and n2 from reporting their replicas.
    servers.restart("n1");
    servers.restart("n2");
    servers.admin().deleteGroup("a");
    servers.mounts = disk -> disk;

    servers.start("n3");

    assertKeepsForGood(1);
  }

  private void rollBackWhileN3IsDown() {
    shortenRetention();
    Runnable rollBack = prepareRollback(List.of("a"));
    servers.crash("n1", "n2", "n3");
    rollBack.run();
  }

  private void shortenRetention() {
    servers.settings =
        servers.settings.andThen((host, builder) -> builder.retention(Duration.ofSeconds(20)));
  }

  private void moveFromN3(String group) {
    servers.admin().transferLeadership(group, "n1");
    servers.admin().setReplicas(group, 1);
    world.sleep(30 * World.SECOND);
  }

  @Test
  void replicasOfAHostThatWasDownAreFreedAfterAnOrdinaryMoveAndPurge() throws IOException {
    shortenRetention();
    int stored = servers.stored("n3");
    servers.crash("n3");
    servers.restart("n1");
    servers.restart("n2");
    List.of("a", "b").forEach(group -> servers.add(group, 7));
    moveFromN3("a");
    servers.admin().deleteGroup("b");
    world.sleep(60 * World.SECOND);

    servers.start("n3");
    world.sleep(10 * World.SECOND);

    assertThat(servers.stored("n3")).isEqualTo(stored - 2);
    assertThat(files("superseded")).isEmpty();
  }

  @Test
  void entriesThatACrashedLeaderNeverCommittedAreKeptOnlyForTheRetention() throws IOException {
    shortenRetention();
    servers.admin().transferLeadership("a", "n3");
    servers.network.cut(
        LinkSets.between(List.of("n3"), List.of("n1", "n2", "client")), World.FOREVER);
    RaftNode<?> leader = Objects.requireNonNull(replicasOfN3.get("a"));
    var _ = leader.propose(Bytes.ofLong(7));
    world.sleep(100 * World.MILLI);
    servers.crash("n3");
    servers.network.healAll();
    moveFromN3("a");

    servers.start("n3");
    world.sleep(10 * World.SECOND);
    assertThat(files("superseded")).singleElement().asString().contains("uncommitted");

    world.sleep(30 * World.SECOND);
    assertThat(files("superseded")).isEmpty();
  }

  @Test
  void outvotedReplicaIsCopiedBeforeItsDeletedGroupIsPurged() throws IOException {
    AtomicBoolean hasRoom = refuseRecords();
    outvoteN3AndDeleteItsGroup();

    hasRoom.set(true);

    assertKeepsForGood(1);
  }

  @Test
  void unfinishedCopyOfAnOutvotedReplicaDoesNotExpire() throws IOException {
    AtomicBoolean hasRoom = refuseNewNames("-outvoted-");
    outvoteN3AndDeleteItsGroup();
    servers.crash("n3");
    assertThat(files("superseded")).singleElement().asString().endsWith(".tmp");
    servers.start("n3");
    world.sleep(90 * World.SECOND);

    hasRoom.set(true);

    assertKeepsForGood(1);
  }

  @Test
  void purgeThatWaitsForItsCopyFreesTheNameOfTheGroup() {
    servers.settings =
        servers.settings.andThen((host, builder) -> builder.retention(Duration.ofSeconds(20)));
    RaftNode<?> former = Objects.requireNonNull(replicasOfN3.get("a"));
    refuseCopiesOf("a");
    outvoteN3();
    world.sleep(10 * World.SECOND);
    servers.crash("n3");
    servers.admin().deleteGroup("a");
    world.sleep(60 * World.SECOND);
    servers.start("n3");

    servers.admin().createGroup("a");
    world.sleep(30 * World.SECOND);

    assertThat(Objects.requireNonNull(replicasOfN3.get("a")).status().group())
        .isNotEqualTo(former.status().group());
  }

  @Test
  void replicaThatIsOutvotedWhileTheServersStopHangsIsCopiedBeforeAPurge() throws IOException {
    assertPurgeAfterHangingStopKeepsCopy(node -> new CompletableFuture<Void>());
  }

  /**
   * Outvotes the replicas of n3 while the server's stop waits for a future. Then kills n3, whose state machines never close, and
   * purges the group "a" without it.
   */
  private void assertPurgeAfterHangingStopKeepsCopy(
      Function<RaftNode<?>, CompletableFuture<Void>> mayStop) throws IOException {
    servers.settings =
        servers.settings.andThen((host, builder) -> builder.retention(Duration.ofSeconds(20)));
    RaftNode<?> node = Objects.requireNonNull(replicasOfN3.get("a"));
    node.beforeClose(() -> world.join(mayStop.apply(node)));
    Runnable rollBack = prepareRollback(Servers.GROUPS);
    servers.blockedInClose.add("n3");
    world.newProcess("operator").spawn(servers.server("n3")::close);
    world.sleep(World.SECOND);
    servers.crash("n1", "n2");
    outvoteRunningN3(rollBack, node);

    servers.crash("n3");
    servers.blockedInClose.clear();
    servers.admin().deleteGroup("a");
    world.sleep(60 * World.SECOND);
    servers.start("n3");

    assertKeepsForGood(Servers.GROUPS.size());
  }

  @Test
  void replicaThatIsOutvotedWhileACallbackBlocksTheAgentIsKeptAfterAMove() throws IOException {
    shortenRetention();
    outvoteN3After(node -> servers.server("n3").onOpen("a", replica -> hang()));
    servers.crash("n3");
    assertThat(servers.records("n3").damaged()).isEmpty();
    moveFromN3("a");

    servers.start("n3");

    assertKeepsForGood(1);
  }

  @Test
  void replicaThatIsOutvotedWhileItsCloseHangsIsRecorded() throws IOException {
    assertMarkedAfterCrash(
        outvoteN3After(node -> {
          node.beforeClose(this::hang);
          servers.admin().deleteGroup("a");
        }));
  }

  private void hang() {
    world.join(new CompletableFuture<Void>());
  }

  /** Causes trouble for the running replica of the group "a" on n3, and then outvotes it. Returns the replica. */
  @CanIgnoreReturnValue
  private RaftNode<?> outvoteN3After(Consumer<RaftNode<?>> trouble) {
    RaftNode<?> node = Objects.requireNonNull(replicasOfN3.get("a"));
    Runnable rollBack = prepareRollback(List.of("a"));
    trouble.accept(node);
    world.sleep(World.SECOND);
    servers.crash("n1", "n2");
    outvoteRunningN3(rollBack, node);
    return node;
  }

  @Test
  void replicaThatIsOutvotedWhileItClosesIsMarkedBeforeItsDeletionBegins() throws IOException {
    RaftNode<?> node = Objects.requireNonNull(replicasOfN3.get("a"));
    CompletableFuture<Void> mayClose = new CompletableFuture<>();
    node.beforeClose(() -> world.join(mayClose));
    Runnable rollBack = prepareRollback(List.of("a"));
    servers.admin().transferLeadership("a", "n1");
    servers.admin().setReplicas("a", 1);
    world.sleep(30 * World.SECOND);
    servers.stallAgent("n3", 90 * World.SECOND);
    servers.stallDeletions("n3", World.FOREVER);
    servers.crash("n1", "n2");

    outvoteRunningN3(rollBack, node);
    mayClose.complete(null);
    world.sleep(90 * World.SECOND);

    assertMarkedAfterCrash(node);
  }

  private void assertMarkedAfterCrash(RaftNode<?> node) throws IOException {
    servers.crash("n3");
    assertThat(servers.records("n3").damaged()).containsKey(node.status().group().value());
  }

  @Test
  void recoveryLeavesAReplicaThatIsOutvotedBeforeItStops() throws IOException {
    RaftNode<?> node = Objects.requireNonNull(replicasOfN3.get("a"));
    CompletableFuture<Void> mayClose = new CompletableFuture<>();
    node.beforeClose(() -> world.join(mayClose));
    Runnable rollBack = prepareRollback(List.of("a"));
    servers.crash("n1", "n2");
    assertThatThrownBy(() -> servers.admin().recover(List.of("n1", "n2")))
        .hasMessageContaining("not finished");

    outvoteRunningN3(rollBack, node);
    mayClose.complete(null);
    world.sleep(10 * World.SECOND);

    servers.crash("n3");
    assertThat(files("superseded"))
        .singleElement()
        .asString()
        .startsWith(node.status().group() + "-outvoted-");
    assertThat(servers.supersededSums("n3")).containsExactly(1007L);
  }

  /** Rolls n1 and n2 back behind a partition, heals it, and waits until they have outvoted this replica of n3. */
  private void outvoteRunningN3(Runnable rollBack, RaftNode<?> node) {
    servers.network.cut(
        LinkSets.between(List.of("n3"), List.of("n1", "n2", "client")), World.FOREVER);
    rollBack.run();
    servers.network.healAll();
    assertThat(world.await(node.stopped()::isCompletedExceptionally, 60 * World.SECOND)).isTrue();
    world.sleep(World.SECOND);
  }

  /** Deletes the group "a" after its replica on n3 was outvoted. It is purged ten seconds after this method returns. */
  private void outvoteN3AndDeleteItsGroup() {
    servers.settings =
        servers.settings.andThen((host, builder) -> builder.retention(Duration.ofSeconds(20)));
    outvoteN3();
    world.sleep(10 * World.SECOND);
    servers.admin().deleteGroup("a");
    world.sleep(10 * World.SECOND);
  }

  /** Waits for longer than the retention, and checks that n3 still has the lost commands. */
  private void assertKeepsForGood(int count) throws IOException {
    world.sleep(120 * World.SECOND);
    servers.crash("n3");
    assertThat(files("superseded"))
        .filteredOn(name -> name.matches(".*(outvoted|unproven).*"))
        .hasSize(count);
    assertThat(servers.supersededSums("n3")).containsOnly(1007L);
    assertThat(servers.records("n3").damaged()).isEmpty();
  }

  @Test
  void repairOfTheLogKeepsAnOutvotedReplicaThatCouldNotBeCopied() throws IOException {
    refuseCopiesOf("a");
    outvoteN3();
    world.sleep(10 * World.SECOND);
    damage("log/identity");

    servers.start("n3");

    assertThat(formerFiles(Reason.DAMAGED_LOG_UNPROVEN, Part.SNAPSHOTS)).isNotEmpty();
  }

  @Test
  void startWarnsOnceOfAllOutvotedReplicas() throws IOException {
    outvoteN3(Servers.GROUPS);
    servers.awaitReady();
    servers.crash("n3");

    List<String> warnings = Warnings.of("host.SupersededReplicas", () -> servers.start("n3"));

    assertThat(warnings)
        .filteredOn(line -> line.contains("a repair has kept former data"))
        .singleElement()
        .asString()
        .contains(files("superseded"))
        .contains("docs/library/former-replica.md");
  }

  @Test
  void copyOfAnOutvotedReplicaOutlastsTheRetention() throws IOException {
    servers.settings =
        servers.settings.andThen((host, builder) -> builder.retention(Duration.ofSeconds(20)));
    List<String> outvoted = outvoteAndRepairN3();

    world.sleep(60 * World.SECOND);
    assertThat(files("superseded")).isEqualTo(outvoted);

    servers.crash("n3");
    servers.start("n3");
    world.sleep(60 * World.SECOND);
    assertThat(files("superseded")).as("after a restart").isEqualTo(outvoted);
  }

  @Test
  void copyOfAnOutvotedReplicaSurvivesLaterRepairs() throws IOException {
    List<String> outvoted = outvoteAndRepairN3();

    for (int repair = 0; repair < 2; repair++) {
      damage(takeSnapshot("a"));
      servers.start("n3");
      world.sleep(30 * World.SECOND);
    }
    assertThat(files("superseded")).as("the third repair waits").hasSize(outvoted.size() + 1);
    world.sleep(600 * World.SECOND);
    servers.awaitReady();

    assertThat(files("superseded")).containsAll(outvoted).hasSize(outvoted.size() + 2);
  }
}
