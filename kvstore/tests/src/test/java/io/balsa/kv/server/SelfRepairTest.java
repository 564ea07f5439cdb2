package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberUpdateRequest;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.KeptData;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.runtime.ThreadRuntime;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The repair of a member whose data was damaged while it was stopped. */
@Timeout(180)
@Tag("slow")
final class SelfRepairTest {
  private static final int DAMAGED = 0;
  private static final String VALUE = "v".repeat(300);

  @TempDir private Path dir;
  private Cluster cluster;
  private MemberId before;

  @BeforeEach
  void stopOneMember() throws Exception {
    cluster =
        TestClusters.start(
            dir,
            3,
            "--snapshot-count=60",
            "--snapshot-catchup-entries=50",
            "--heartbeat-interval=50",
            "--election-timeout=500");
    before = identity().member();
    put(0, 100, DAMAGED);
    cluster.member(DAMAGED).stop();
    put(100, 120, 1);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Ten puts at a time share their fsyncs. */
  private void put(int from, int to, int at) {
    try (MemberClient member = new MemberClient(cluster, at);
        StoreClient client = StoreClient.of(member.channel())) {
      for (int first = from; first < to; first += 10) {
        IntStream.range(first, Math.min(to, first + 10))
            .mapToObj(i -> client.put("key" + i, VALUE))
            .toList()
            .forEach(CompletableFuture::join);
      }
    }
  }

  private MemberIdentity identity() {
    return DataDirectory.findIdentity(cluster.member(DAMAGED).dataDir()).orElseThrow();
  }

  private Path data(String name) {
    return cluster.member(DAMAGED).filesDir().resolve(name);
  }

  private DirectoryRepair repairRecord() {
    return new DirectoryRepair(Disk.ofSystem(), cluster.member(DAMAGED).filesDir());
  }

  private static List<Path> files(Path root, String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.filter(file -> file.getFileName().toString().endsWith(suffix)).toList();
    }
  }

  private static Path largest(Path root, String suffix) throws IOException {
    return files(root, suffix).stream()
        .max(Comparator.comparing(file -> file.toFile().length()))
        .orElseThrow();
  }

  private static void flip(Path file, long offset) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[Math.toIntExact(offset)] ^= 16;
    Files.write(file, bytes);
  }

  /** Flips a bit in the middle of the log. */
  private void corruptLog() throws IOException {
    flip(largest(data("log"), ".wal"), 20_000);
  }

  private StartupException startupFailure(String... flags) {
    try {
      KvServer.start(cluster.member(DAMAGED).config(flags)).close();
    } catch (StartupException e) {
      return e;
    }
    throw new AssertionError("it started");
  }

  /** Checks that the member has all data, and has become a voter with its old name and id. */
  private void assertRepaired() {
    try (MemberClient client = new MemberClient(cluster, DAMAGED)) {
      for (int i = 0; i < 120; i++) {
        assertThat(client.get("key" + i)).isEqualTo(VALUE);
      }
      client.put("after", "written");
      assertThat(client.memberList(true).getMembersList())
          .extracting(Member::getName)
          .containsExactlyInAnyOrder("m0", "m1", "m2");
    }
    MemberId after = identity().member();
    assertThat(after).isEqualTo(before);
    cluster.await(() ->
        cluster
            .member(1)
            .server()
            .node()
            .status()
            .membership()
            .voters()
            .contains(after.toNodeId()));
    assertThat(data("repair")).content().startsWith("USABLE");
  }

  @Test
  void corruptLogIsRepairedFromPeers() throws Exception {
    try (MemberClient client = new MemberClient(cluster, 1)) {
      // Give the member an unreachable first URL, so that the leader must try each one.
      List<String> urls = List.of("http://127.0.0.1:1", cluster.member(DAMAGED).peerUrl());
      var _ =
          client
              .cluster()
              .memberUpdate(
                  MemberUpdateRequest.newBuilder()
                      .setID(before.value())
                      .addAllPeerURLs(urls)
                      .build());
    }
    corruptLog();
    cluster.member(DAMAGED).start();
    assertRepaired();
    assertThat(data("log.damaged-1")).isDirectory();
    assertThat(data("state.kept-1")).doesNotExist();
  }

  /** The emptied members form a new cluster, which a member without its file {@code cluster} can't tell from its own. */
  @Test
  void repairKeepsTheStateIfTheQuorumMayBeOfAnotherCluster() throws Exception {
    for (int other : List.of(1, 2)) {
      cluster.member(other).stop();
      Disk.ofSystem().deleteAll(cluster.member(other).dataDir());
    }
    cluster.member(1).launch("--balsa-bootstrap-quorum=majority");
    cluster.member(2).start("--balsa-bootstrap-quorum=majority");
    corruptLog();
    Files.delete(data("cluster"));

    cluster.member(DAMAGED).start();

    assertThat(data("log.kept-1")).isDirectory();
    assertThat(data("state.kept-1")).isDirectoryRecursivelyContaining("glob:**.sst");
    assertThat(directoryWarningsOfARestart())
        .singleElement()
        .asString()
        .contains(data("log.kept-1").toString(), data("state.kept-1").toString());
  }

  private List<String> directoryWarningsOfARestart() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(KeptData.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(lines);
    try {
      cluster.member(DAMAGED).stop();
      cluster.member(DAMAGED).start();
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(null);
    }
    return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  @Test
  void missingLogIsRepairedFromPeers() throws Exception {
    Disk.ofSystem().deleteAll(data("log"));
    Ctl.expectFailure(
        "the log of this member is missing",
        "log",
        "verify",
        cluster.member(DAMAGED).dataDir().toString());
    cluster.member(DAMAGED).start();
    assertRepaired();
  }

  @Test
  void logWithoutItsIdentityIsRepairedFromPeers() throws Exception {
    Files.delete(data("log/identity"));
    cluster.member(DAMAGED).start();
    assertThat(data("log.damaged-1")).isDirectory();
    assertRepaired();
  }

  @Test
  void logWithoutItsIdentityCanFormANewCluster() throws Exception {
    cluster.member(1).stop();
    cluster.member(2).stop();
    Files.delete(data("log/identity"));

    cluster.member(DAMAGED).start("--force-new-cluster");

    cluster.member(DAMAGED).awaitReady();
    try (MemberClient client = new MemberClient(cluster, DAMAGED)) {
      assertThat(client.get("key99")).isEqualTo(VALUE);
    }
  }

  @Test
  void logWithoutItsIdentityStaysRepairableWhileRepairsAreDisabled() throws Exception {
    Files.delete(data("log/identity"));
    assertThat(startupFailure("--balsa-self-repair=false"))
        .hasMessageContainingAll(
            "has lost its identity",
            "start it without --balsa-self-repair=false",
            "Keep this directory");

    cluster.member(DAMAGED).start();
    assertRepaired();
  }

  @Test
  void logWithoutItsIdentityStartsAfterACrashThatFollowsForceNewCluster() throws Exception {
    cluster.member(1).stop();
    cluster.member(2).stop();
    Files.delete(data("log/identity"));
    ServerConfig forcing = cluster.member(DAMAGED).config("--force-new-cluster");
    try (DataDirectory directory =
        DataDirectory.open(Disk.ofSystem(), forcing.dataDir(), identity(), Optional.empty())) {
      ForceNewCluster.apply(forcing, directory, MemberEnvironment.SYSTEM);
    }

    cluster.member(DAMAGED).start();

    cluster.member(DAMAGED).awaitReady();
    try (MemberClient client = new MemberClient(cluster, DAMAGED)) {
      assertThat(client.get("key99")).isEqualTo(VALUE);
    }
  }

  @Test
  void unopenableStateIsRepairedFromPeers() throws Exception {
    Files.delete(largest(data("state"), "CURRENT"));
    cluster.member(DAMAGED).start();
    assertRepaired();
  }

  @Test
  void corruptionFoundAtStartIsRepairedFromPeers() throws Exception {
    for (Path table : files(data("state"), ".sst")) {
      flip(table, 200);
    }
    cluster.member(DAMAGED).start();
    assertRepaired();
  }

  /** Opening a state doesn't read every block. When the member reads a damaged one, it stops. Its next start repairs it. */
  @Test
  void corruptionFoundWhileServingIsRepairedAtNextStart() throws Exception {
    for (Path table : files(data("state"), ".sst")) {
      if (Files.readString(table, StandardCharsets.ISO_8859_1).contains("growing")) {
        flip(table, 200); // contains only history, which isn't read at start
      }
    }
    KvServer server = KvServer.start(cluster.member(DAMAGED).config());
    try {
      assertThatThrownBy(
              () -> {
                try (MemberClient client = new MemberClient(cluster, DAMAGED)) {
                  for (int i = 0; i < 100; i++) {
                    client.get("key" + i);
                  }
                } finally {
                  server.stopped().get(20, TimeUnit.SECONDS);
                }
              })
          .isInstanceOf(ExecutionException.class)
          .satisfies(e -> assertThat(DataCorruptionException.findIn(e)).isPresent());
    } finally {
      server.close();
    }
    assertThat(data("repair")).content().contains(data("state").toString());
    cluster.member(DAMAGED).start();
    assertRepaired();
  }

  /** As after restoring a volume backup: the files are intact, but entries that the member acknowledged are missing. */
  @Test
  void outdatedDiskIsDetectedByHeartbeatAndRepairedAtNextStart() throws Exception {
    Path earlier = dir.resolve("earlier");
    Trees.copy(cluster.member(DAMAGED).dataDir(), earlier);
    cluster.member(DAMAGED).start();
    put(0, 1, DAMAGED); // the leader now knows that this member has caught up
    cluster.member(DAMAGED).stop();
    Disk.ofSystem().deleteAll(cluster.member(DAMAGED).dataDir());
    Files.move(earlier, cluster.member(DAMAGED).dataDir());
    KvServer server = KvServer.start(cluster.member(DAMAGED).config());
    try {
      assertThatThrownBy(() -> server.stopped().get(20, TimeUnit.SECONDS))
          .satisfies(e -> assertThat(DataCorruptionException.findIn(e)).isPresent());
    } finally {
      server.close();
    }
    assertThat(data("repair")).content().contains("restored from an older copy");
    cluster.member(DAMAGED).start();
    assertRepaired();
  }

  @Test
  void damagedCopyDoesNotReplaceTheRunningMember() throws Exception {
    Trees.copy(cluster.member(DAMAGED).dataDir(), dir.resolve("copy"));
    cluster.member(DAMAGED).start();
    assertThatThrownBy(this::repairCopyElsewhere).hasMessageContaining("this directory is a copy");
    assertNotReplaced();
  }

  @Test
  void damagedCopyDoesNotReplaceTheStoppedMember() throws Exception {
    Trees.copy(cluster.member(DAMAGED).dataDir(), dir.resolve("copy"));
    assertThatThrownBy(this::repairCopyElsewhere)
        .hasMessageContaining(
            "doesn't reach this process at the peer URL " + cluster.member(DAMAGED).peerUrl());
    cluster.member(DAMAGED).start();
    assertNotReplaced();
  }

  private void repairCopyElsewhere() {
    ServerConfig copy =
        cluster
            .member(DAMAGED)
            .config(
                "--data-dir=" + dir.resolve("copy"),
                "--listen-peer-urls=http://127.0.0.1:" + FreePorts.take());
    impatientRepair(copy).repairAfter(damage("no log"));
  }

  private void assertNotReplaced() {
    assertThat(cluster.awaitLeader().server().node().status().membership().voters())
        .contains(before.toNodeId());
    assertThat(DataDirectory.filesIn(dir.resolve("copy")).resolve("state")).isNotEmptyDirectory();
  }

  @Test
  void repairWithoutQuorumFailsWithInstructions() throws Exception {
    corruptLog();
    StartupException failure = startupFailure("--balsa-self-repair=false");
    String damage = DataCorruptionException.findIn(failure).orElseThrow().getMessage();
    assertThat(damage).contains(data("log").toString()).containsPattern("offset \\d+");
    cluster.member(1).stop();
    cluster.member(2).stop();
    SelfRepair repair = impatientRepair(cluster.member(DAMAGED).config());
    assertThatThrownBy(() -> repair.repairAfter(failure))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(damage)
        .hasMessageContaining("no response from a majority of the members")
        .hasMessageContaining("Start the other members first")
        .hasMessageContaining("balsactl log verify");
    assertThat(identity().member()).isEqualTo(before);
    assertThat(data("log")).as("the damaged log").isDirectory();
  }

  /** Returns the failure of a start that has found damaged data. */
  static StartupException damage(String message) {
    return new StartupException(message, new DataCorruptionException(message));
  }

  /** Returns a repair that gives up soon. Its runtime never starts a thread. */
  static SelfRepair impatientRepair(ServerConfig config) {
    return new SelfRepair(
        config, MemberEnvironment.SYSTEM, new ThreadRuntime(), Duration.ofSeconds(3));
  }

  @Test
  void selfRepairCanBeDisabled() throws Exception {
    corruptLog();
    assertThat(startupFailure("--balsa-self-repair=false")).hasMessageContaining("offset");
    assertThat(identity().member()).isEqualTo(before);
  }

  @Test
  void memberThatKnowsOnlyFormerUrlsLearnsTheCurrentOnesFromItsCallers() throws Exception {
    MemberIdentity old = identity();
    Member gone =
        Member.newBuilder().setID(4711).addPeerURLs("http://127.0.0.1:" + FreePorts.take()).build();
    try (DataDirectory directory =
        DataDirectory.open(
            Disk.ofSystem(), cluster.member(DAMAGED).dataDir(), old, Optional.empty())) {
      directory.changeIdentity(
          new MemberIdentity(
              old.clusterId(), before, old.name(), BootstrapInfo.joined(List.of(gone))));
    }
    Files.delete(data("members"));
    repairRecord().recordDamage("checksum mismatch");

    cluster
        .member(DAMAGED)
        .start("--initial-cluster=" + old.name() + "=" + cluster.member(DAMAGED).peerUrl());

    assertRepaired();
  }

  @Test
  void removedMemberIsNotRepaired() throws Exception {
    try (MemberClient client = new MemberClient(cluster, 1)) {
      var _ = client.memberRemove(before.value());
    }
    corruptLog();
    assertThat(startupFailure()).isInstanceOf(RemovedException.class);
  }

  @Test
  void forceNewClusterEndsARepairThatNoLeaderCanConfirm() throws Exception {
    repairRecord().recordDamage("the disk is outdated");

    cluster.member(1).stop();
    cluster.member(2).stop();
    cluster.member(DAMAGED).start("--force-new-cluster");
    cluster.member(DAMAGED).stop();
    cluster.member(DAMAGED).start();
    assertThat(identity().member()).isEqualTo(before);
  }
}
