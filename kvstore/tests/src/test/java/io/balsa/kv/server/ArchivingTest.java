package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ObjectArrays;
import com.google.protobuf.ByteString;
import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.embedded.EmbeddedStore;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.server.config.ArchiveLocation;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members with {@code --balsa-backup-url}. */
@Timeout(120)
@Tag("slow")
final class ArchivingTest {
  @TempDir private Path dir;

  @Test
  void embeddedStoreArchivesItsLastWriteWithTheKey() throws IOException {
    Path key = Files.writeString(dir.resolve("key"), "5a".repeat(32) + "\n");
    long revision;
    try (EmbeddedStore store =
        EmbeddedStore.builder().flags(flag(), "--balsa-backup-key-file=" + key).start()) {
      revision = store.client().put("key", "value").join();
    }
    assertArchived(revision, Optional.of(key));
    for (String command : List.of("status", "verify")) {
      Ctl.expectSuccess("backup", command, "--from=" + url(), "--key-file=" + key);
      Ctl refused = Ctl.run("backup", command, "--from=" + url());
      assertThat(refused.exitCode()).isEqualTo(1);
      assertThat(refused.out() + refused.err()).contains("encrypted");
    }
  }

  @Test
  void stoppedClusterHasArchivedItsLastWrite() throws IOException {
    try (Cluster cluster = TestClusters.stopped(dir.resolve("cluster"), 2)) {
      // Only the leader gets the backup flag. Its successor archives nothing, as if it were
      // stopping at the same time.
      ClusterMember leader = cluster.member(0);
      leader.addFlags(List.of(flag()));
      cluster.startAll();
      lead(cluster, leader);
      cluster.await(() -> Files.exists(dir.resolve("archive/snapshots")));
      long revision = 0;
      for (int i = 0; i < 10; i++) {
        revision =
            leader
                .client()
                .kv()
                .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build())
                .getHeader()
                .getRevision();
      }
      leader.stop();
      assertArchived(revision, Optional.empty());
      assertThat(leader.config().raft().keepBytes()).isPositive();
      assertThat(leader.config("--snapshot-catchup-entries=9").raft().keepBytes()).isPositive();
    }
  }

  private void assertArchived(long revision, Optional<Path> key) throws IOException {
    try (KvStateMachine state =
        KvStateMachine.open(dir.resolve("state"), KvStateConfig.of(MemoryPlan.DEFAULT, -1))) {
      var _ = ArchiveLocation.open(url(), key).readLatest().restore(state, LogPoint.LATEST);
      assertThat(Checkpoint.of(state).revision()).isEqualTo(revision);
    }
  }

  @Test
  void onlyRestoresAndForcedClustersBeginTimelines() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      ClusterMember member = cluster.member(0);
      Timeline first = awaitTimeline(cluster);
      cluster.await(() -> hasRecordedArchive(member));
      long saved = member.server().node().status().appliedIndex();
      String snapshot = dir.resolve("snapshot").toString();
      Ctl.expectSuccess("--endpoints=" + member.endpoint(), "snapshot", "save", snapshot);
      member.stop();
      member.start();
      assertThat(awaitTimeline(cluster)).isEqualTo(first);

      member.stop();
      member.start("--force-new-cluster");
      assertThat(awaitTimeline(cluster).parent()).contains(first.id());

      member.stop();
      Trees.delete(member.dataDir());
      Ctl.expectSuccess(
          "snapshot",
          "restore",
          snapshot,
          "--name=m0",
          "--initial-cluster=" + cluster.initialCluster(),
          "--initial-advertise-peer-urls=" + member.peerUrl(),
          "--data-dir=" + member.dataDir());
      member.start();
      Timeline restored = awaitTimeline(cluster);
      assertThat(restored).isEqualTo(first.branch(restored.id(), saved));
    }
  }

  @Test
  void leaderWithoutTheFlagReportsItUnlessArchivingIsOff() throws IOException {
    try (Cluster cluster = TestClusters.stopped(dir.resolve("cluster"), 1)) {
      ClusterMember member = cluster.member(0);
      member.start(flag());
      assertThat(awaitTimeline(cluster).parent()).isEmpty();
      member.stop();
      member.start();
      assertThat(status(cluster).getError()).contains("has no --balsa-backup-url");
      member.stop();
      member.start("--balsa-backup-url=off");
      // Wait for the error to clear: the new leader first has to commit that the backup is off.
      cluster.await(() -> status(cluster).getError().isEmpty());
    }
  }

  @Test
  void memberWithAnotherLocationOrNoneComplainsAndArchivesNothing() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 2, flag())) {
      cluster.await(() -> hasRecordedArchive(cluster.member(1)));
      ClusterMember odd = cluster.member(0);
      odd.stop();
      odd.start("--balsa-backup-url=" + dir.resolve("unmounted").toUri());
      lead(cluster, odd);
      cluster.await(() -> errors(cluster).contains("location lacks timeline"));
      assertThat(dir.resolve("unmounted/timelines")).doesNotExist();
      odd.stop();
      odd.start("--balsa-backup-url=off");
      lead(cluster, odd);
      cluster.await(() -> errors(cluster).contains("the leader has --balsa-backup-url=off"));
    }
  }

  @Test
  void vanishedDirectoryIsNotCreatedAgain() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      ClusterMember member = cluster.member(0);
      cluster.await(() -> hasRecordedArchive(member));
      member.stop();
      Files.move(dir.resolve("archive"), dir.resolve("unmounted"));

      member.start();
      cluster.await(() -> !status(cluster).getError().isEmpty());
      member.stop();
      assertThat(dir.resolve("archive")).doesNotExist();
    }
  }

  /**
   * The member restarts with another backup URL, or with the same one, which then leads to an empty directory as after a missing
   * mount.
   */
  @ParameterizedTest
  @ValueSource(strings = {"archive", "other"})
  void timelineWithUnrecordedUploadsMovesOnlyByAClaim(String location) throws IOException {
    // No snapshot can be uploaded, so the cluster never records that it is archived.
    Files.writeString(Files.createDirectory(dir.resolve("archive")).resolve("parts"), "");
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      ClusterMember member = cluster.member(0);
      cluster.await(() -> Files.exists(dir.resolve("archive/claims")));
      member.stop();
      Files.move(dir.resolve("archive"), dir.resolve("unmounted"));

      member.start("--balsa-backup-url=" + Files.createDirectory(dir.resolve(location)).toUri());

      Path claims = dir.resolve(location).resolve("claims");
      cluster.await(
          () -> Files.exists(claims) || status(cluster).getError().contains("lacks timeline"));
      assertThat(claims).doesNotExist();
      Ctl.expectSuccess("backup", "claim", "--endpoints=" + member.endpoint());
      assertThat(claims).exists();
    }
  }

  private static boolean hasRecordedArchive(ClusterMember member) {
    return member.server().node().readLog(1).join().commands().stream()
        .anyMatch(entry -> CommandCodec.decode(entry.payload()).getTimelineStart().getIsArchived());
  }

  private static void lead(Cluster cluster, ClusterMember member) {
    while (!cluster.awaitLeader().equals(member)) {
      cluster.awaitLeader().server().node().transferLeadership().exceptionally(e -> null).join();
    }
  }

  private static String errors(Cluster cluster) {
    var status =
        cluster
            .member(1)
            .client()
            .admin()
            .withWaitForReady()
            .clusterStatus(ClusterStatusRequest.getDefaultInstance());
    return status.getMembersList().stream()
        .map(member -> member.getDetails().getBackup().getError())
        .toList()
        .toString();
  }

  @Test
  void survivorThatLacksArchivedWritesIsNeitherForcedNorRestored() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      ClusterMember member = cluster.member(0);
      cluster.await(() -> hasRecordedArchive(member));
      Ctl.expectFailure(
          "already owns the UNENCRYPTED archive",
          "backup",
          "claim",
          "--endpoints=" + member.endpoint());
      member.stop();
      Trees.copy(member.dataDir(), dir.resolve("behind"));
      member.start();
      var _ = member.client().put("order", "1").join();
      member.stop();
      Ctl.expectSuccess(
          "snapshot",
          "restore",
          member.dataDir().toString(),
          "--data-dir=" + dir.resolve("current"));
      Trees.delete(member.dataDir());
      Files.move(dir.resolve("behind"), member.dataDir());
      String typo = "--balsa-backup-url=" + dir.resolve("typo").toUri();
      assertThatThrownBy(() -> KvServer.start(member.config("--force-new-cluster", typo)))
          .hasMessageContaining("which --balsa-backup-url doesn't lead to");
      assertThatThrownBy(() -> KvServer.start(member.config("--force-new-cluster")))
          .hasMessageContainingAll("this member is behind", "revision 2", "--balsa-backup-url=off");

      Path restored = dir.resolve("restored");
      String[] restore = {
        "snapshot", "restore", member.dataDir().toString(), "--data-dir=" + restored
      };
      Ctl.expectFailure("this member is behind", restore);
      Ctl.expectFailure("doesn't lead to", ObjectArrays.concat(restore, typo));
      assertThat(restored).doesNotExist();
      Ctl.expectSuccess(ObjectArrays.concat(restore, "--balsa-backup-url=off"));
    }
  }

  /**
   * {@code --force-new-cluster} must refuse a directory from before a restore, although its log seems to be ahead: a restored log
   * begins again at index 1 and term 1.
   */
  @Test
  void survivorOfAFormerTimelineIsNotForced() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      ClusterMember member = cluster.member(0);
      cluster.await(() -> hasRecordedArchive(member));
      put(member, 20);
      member.stop();
      Files.move(member.dataDir(), dir.resolve("former"));
      Ctl.expectSuccess(
          "backup",
          "restore",
          "--from=" + url(),
          "--name=m0",
          "--bump-revision=0",
          "--revision=10",
          "--initial-advertise-peer-urls=" + member.peerUrl(),
          "--data-dir=" + member.dataDir());
      member.start();
      Timeline restored = awaitTimeline(cluster);
      String[] status = {"backup", "status", "--from=" + url()};
      cluster.await(() -> Ctl.run(status).out().contains("candidate"));
      // The new cluster might be a rehearsal, so its timeline counts only if it is named.
      Ctl waiting = Ctl.run(status);
      assertThat(waiting.exitCode()).as("%s", waiting).isEqualTo(1);
      assertThat(waiting.err()).contains("isn't the owner yet", "--timeline=" + restored.id());
      Ctl.expectSuccess(ObjectArrays.concat(status, "--timeline=" + restored.id()));
      put(member, 1);
      member.stop();
      // The restored cluster's own survivor isn't behind the writes that the restore has discarded.
      Ctl.expectSuccess(
          "snapshot",
          "restore",
          member.dataDir().toString(),
          "--data-dir=" + dir.resolve("survivor"));

      Trees.delete(member.dataDir());
      Files.move(dir.resolve("former"), member.dataDir());
      assertThatThrownBy(() -> KvServer.start(member.config("--force-new-cluster")).close())
          .hasMessageContainingAll("the histories differ", restored.id());
    }
  }

  @Test
  void forcedClusterLeavesItsTimelineEvenWithoutArchiving() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      ClusterMember member = cluster.member(0);
      cluster.await(() -> hasRecordedArchive(member));
      member.stop();
      member.start("--force-new-cluster", "--balsa-backup-url=off");
      put(member, 50);
      long written = member.server().node().status().appliedIndex();
      member.stop();
      member.start();
      assertThat(awaitTimeline(cluster).branchIndex()).isLessThan(written);
    }
  }

  private static void put(ClusterMember member, int times) {
    for (int i = 0; i < times; i++) {
      var _ = member.client().put("key", "value").join();
    }
  }

  @Test
  void claimTakesNoSilenceForEvidence() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 3, flag())) {
      ClusterMember leader = cluster.member(0);
      lead(cluster, leader);
      cluster.await(() -> hasRecordedArchive(leader));
      cluster.member(2).stop();
      Files.writeString(dir.resolve("archive/timelines/other"), "cut off");
      String endpoint = "--endpoints=" + leader.endpoint();
      Ctl.expectFailure("its head is missing or damaged", "backup", "claim", endpoint);
      Ctl forced = Ctl.run("backup", "claim", "--force", endpoint);
      assertThat(forced.exitCode()).as(forced.err()).isZero();
      assertThat(forced.err()).contains("m2 doesn't answer");
      assertThat(ArchiveLocation.open(url(), Optional.empty()).readLatest().intervals())
          .isNotEmpty();
    }
  }

  @Test
  void claimRepairsAForkThatTheLeaderHasNotNoticedYet() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      cluster.await(() -> hasRecordedArchive(cluster.member(0)));
      Timeline first = awaitTimeline(cluster);
      Path marker = dir.resolve("archive/forks/" + first.id() + "/0000000000000001-0-1-0-1-1");
      Files.createDirectories(marker.getParent());
      Files.createFile(marker);
      Ctl.expectSuccess("backup", "claim", "--endpoints=" + cluster.member(0).endpoint());
      assertThat(awaitTimeline(cluster).parent()).contains(first.id());
    }
  }

  @Test
  void onlyRootLearnsWhyArchivingFails() throws IOException {
    Files.writeString(Files.createDirectory(dir.resolve("archive")).resolve("timelines"), "");
    try (Cluster cluster = TestClusters.start(dir.resolve("cluster"), 1, flag())) {
      String endpoint = " --endpoints=" + cluster.member(0).endpoint();
      cluster.await(() -> status(cluster).getError().contains(dir.toString()));
      for (String line : List.of("user add app:pw", "user add root:pw", "auth enable")) {
        Ctl.expectSuccess((line + endpoint).split(" ", -1));
      }
      assertThat(errorFor("root", cluster)).contains(dir.toString());
      assertThat(errorFor("app", cluster)).isNotEmpty().doesNotContain(dir.toString());
    }
  }

  private static String errorFor(String user, Cluster cluster) {
    try (StoreClient client =
        StoreClient.builder(List.of(cluster.member(0).clientUrl())).user(user, "pw").build()) {
      return status(client).getError();
    }
  }

  private Timeline awaitTimeline(Cluster cluster) throws IOException {
    cluster.await(() -> status(cluster).getArchivedIndex() > 0);
    Archive archive = ArchiveLocation.open(url(), Optional.empty());
    return archive.read(status(cluster).getTimeline()).head().timeline();
  }

  private static BackupStatus status(Cluster cluster) {
    return status(cluster.awaitLeader().client());
  }

  private static BackupStatus status(StoreClient client) {
    return client
        .admin()
        .clusterStatus(ClusterStatusRequest.getDefaultInstance())
        .getMembers(0)
        .getDetails()
        .getBackup();
  }

  private String url() {
    return dir.resolve("archive").toUri().toString();
  }

  private String flag() {
    return "--balsa-backup-url=" + url();
  }
}
