package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ObjectArrays;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.proto.command.LeaseExpire;
import io.balsa.kv.proto.command.SeenLease;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.TestClusters;
import io.balsa.kv.server.config.ArchiveLocation;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.Outcome;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each test has a copy of one archive, with snapshots at its start and its end. Revisions 2 and 3 put leased keys, which
 * then get deadlines. One command expires them as revisions 4 and 5. Revision 6 is the last.
 */
@Timeout(60)
@Tag("slow")
final class BackupCommandTest {
  private static final Tuning EAGER =
      new Tuning() {
        @Override
        public ArchiverConfig archiver(ArchiverConfig usual) {
          return new ArchiverConfig(
              Duration.ofMillis(10),
              Duration.ofMillis(1),
              1,
              usual.retention(),
              usual.bufferBytes());
        }
      };

  @TempDir private static Path original;
  private static long deadlineIndex;

  @TempDir private Path dir;

  @BeforeAll
  static void archiveHistory(@TempDir Path data) throws IOException {
    try (Cluster cluster = TestClusters.stopped(data, 1);
        KvServer server = start(cluster, original)) {
      awaitSnapshot(cluster, original, 1);
      List<SeenLease> leases = new ArrayList<>();
      for (long id = 1; id <= 2; id++) {
        EntryId grant =
            commit(
                server,
                KvCommand.newBuilder()
                    .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600)));
        leases.add(
            SeenLease.newBuilder()
                .setId(id)
                .setGrantIndex(grant.index())
                .setDeadlineMillis(100_000)
                .build());
        commit(server, put(id));
      }
      long term = server.node().status().term();
      deadlineIndex =
          commit(
                  server,
                  KvCommand.newBuilder()
                      .setLeaseCheckpoint(
                          LeaseDeadlines.newBuilder().setTerm(term).addAllLeases(leases)))
              .index();
      EntryId expiry =
          commit(
              server,
              KvCommand.newBuilder()
                  .setLeaseExpire(LeaseExpire.newBuilder().setTerm(term).addAllLeases(leases)));
      // Wait until the expiry is archived, so that its segment ends before the last snapshot. A
      // restore of the latest state then doesn't need that segment.
      cluster.await(() -> isArchived(expiry));
      commit(server, put(0));
      // Commit empty commands until revision 6 has a snapshot, which is only due after a further
      // entry.
      cluster.await(() -> {
        commit(server, KvCommand.newBuilder().setLeaseExpire(LeaseExpire.getDefaultInstance()));
        return snapshotRevision(original) == 6;
      });
    }
    List<ArchivedObject> snapshots = timeline(original).snapshots();
    for (ArchivedObject snapshot : snapshots.subList(1, snapshots.size() - 1)) {
      Files.delete(original.resolve(snapshot.name()));
    }
  }

  @BeforeEach
  void copyArchive() throws IOException {
    Files.createDirectory(dir.resolve("work"));
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.toList()) {
        Files.copy(file, archive().resolve(original.relativize(file)));
      }
    }
  }

  @Test
  void onlyEqualStatesShareClusterId() {
    JsonObject first = restore("a", "--revision=3");
    assertThat(first.get("savedRevision").getAsLong()).isEqualTo(3);
    assertThat(restore("b", "--index=" + first.get("index")).get("clusterId"))
        .isEqualTo(first.get("clusterId"));

    JsonObject later = restore("c", "--index=" + deadlineIndex);
    assertThat(later.get("revision")).isEqualTo(first.get("revision"));
    assertThat(later.get("clusterId")).isNotEqualTo(first.get("clusterId"));
  }

  @Test
  void leasesLoseTheirDeadlines() {
    restore("a", "--index=" + deadlineIndex);
    try (KvStateMachine state =
        KvStateMachine.open(
            DataDirectory.filesIn(dir.resolve("a")).resolve("state"), KvStateConfig.DEFAULT)) {
      assertThat(state.leases().all()).hasSize(2).noneMatch(lease -> lease.isCheckpointed());
    }
  }

  @Test
  void timeIncludesItsMillisecond() {
    Instant time =
        Instant.parse(restore("a", "--dry-run", "--revision=6").get("time").getAsString());
    assertThat(restore("a", "--dry-run", "--time=" + time).get("savedRevision").getAsLong())
        .isEqualTo(6);
    assertThat(
            restore("a", "--dry-run", "--time=" + time.minusMillis(1))
                .get("savedRevision")
                .getAsLong())
        .isLessThan(6);
    assertThat(dir.resolve("a")).doesNotExist();
    assertThat(dir.resolve("work")).isEmptyDirectory();
  }

  @Test
  void impossibleMomentsAreRefused() {
    String target = "--data-dir=" + dir.resolve("work/a");
    Ctl.expectFailure(
        "--revision=5 for the state after", backup("restore", target, "--revision=4"));
    Ctl.expectFailure("ends before this moment", backup("restore", target, "--revision=7"));
    Ctl.expectFailure(
        "reach back that far: its oldest snapshot", backup("restore", target, "--time=24h"));
    Ctl.expectFailure("has no timeline", backup("restore", target, "--timeline=?"));
    assertThat(dir.resolve("work")).isEmptyDirectory();
  }

  @Test
  void secondRestoreKnowsAbandonedTimeline() {
    long abandoned = branch("second", (cluster, server) -> {});
    assertThat(restore("a", "--revision=2").get("bumpRevision").getAsLong()).isEqualTo(abandoned);
    // Count only distinct values: a snapshot can overtake the archived log during the stop, and
    // then gets a row of its own.
    Ctl status = Ctl.expectSuccess(backup("status"));
    assertThat(column(status, "timeline").stream().distinct()).hasSize(2);
    assertThat(column(status, "lastRevision").stream().distinct())
        .containsExactly("6", Long.toString(abandoned));
    Ctl.expectFailure("set --timeline", backup("restore", "--dry-run", "--index=4"));
  }

  @Test
  void revisionThatTwoTimelinesUseNeedsATimeline() throws IOException {
    String first = timeline(archive()).id();
    try (Cluster cluster = TestClusters.stopped(dir.resolve("second"), 1)) {
      ClusterMember member = cluster.member(0);
      restore(
          member.dataDir().toString(),
          "--name=" + member.name(),
          "--initial-advertise-peer-urls=" + member.peerUrl(),
          "--revision=2",
          "--bump-revision=0");
      try (KvServer server = start(cluster, archive())) {
        awaitSnapshot(cluster, archive(), 2);
        commit(server, put(0));
      }
    }
    Ctl.expectFailure("both contain revision 3", backup("restore", "--dry-run", "--revision=3"));
    assertThat(restore("a", "--dry-run", "--revision=6").get("timeline").getAsString())
        .isEqualTo(first);
  }

  @Test
  void optionsOfAFinishedRestoreAreRefused() throws IOException {
    JsonObject first = restore("a", "--dry-run");
    String[] options = {
      "--dry-run",
      "--timeline=" + timeline(archive()).id(),
      "--index=" + first.get("index"),
      "--bump-revision=" + first.get("bumpRevision")
    };
    restore("a", options);
    long second = branch("second", (cluster, server) -> {});
    Ctl.expectFailure("already restored with these options", backup("restore", options));
    for (String id : Objects.requireNonNull(archive().resolve("timelines").toFile().list())) {
      if (!options[1].endsWith(id)) {
        Files.delete(archive().resolve("timelines/" + id));
      }
    }
    Ctl.expectFailure("already restored with these options", backup("restore", options));

    assertThat(restore("a", Arrays.copyOf(options, 3)).get("bumpRevision").getAsLong())
        .isEqualTo(second);
  }

  @Test
  void damagedHeadHidesNoTimeline() throws IOException {
    String head = "timelines/" + timeline(archive()).id();
    long first =
        branch(
            "second",
            (cluster, server) -> {
              String next = Long.toString(snapshotRevision(archive()) + 1);
              commit(server, put(0));
              cluster.await(() -> Ctl.run(backup("status")).out().contains(next));
            });
    Files.writeString(archive().resolve(head), "damaged");
    assertThat(List.of(Ctl.run(backup("status")), Ctl.run("audit", "--from=" + archive().toUri())))
        .allSatisfy(result -> {
          assertThat(result.out()).containsPattern("[ :]6[ ,]").contains(Long.toString(first + 1));
          assertThat(result.err()).contains(head);
          assertThat(result.exitCode()).isEqualTo(1);
        });
  }

  @Test
  void rehearsalIsNeitherRestoredNorVerified() {
    branch(
        "production",
        (cluster, server) -> {
          cluster.await(() -> Ctl.run(backup("status")).exitCode() == 0);
          List<String> timelines = column(Ctl.expectSuccess(backup("verify")), "timeline");
          start(
              "drill",
              (drill, member) -> {
                cluster.await(() -> claims() == 4);
                Ctl.expectFailure(
                    "add --force", "backup", "claim", "--endpoints=" + drill.member(0).endpoint());
                cluster.await(() -> Ctl.run(backup("status")).exitCode() == 0);
                assertThat(restore("a").get("timeline").getAsString())
                    .isEqualTo(timelines.get(timelines.size() - 1));
                assertThat(column(Ctl.expectSuccess(backup("verify")), "timeline"))
                    .hasSameElementsAs(timelines);
              });
        });
  }

  @Test
  void formerLocationRefersToTheNewOne() {
    Path next = dir.resolve("next");
    assertThat(moveTo(next, () -> {}).out()).contains(" as moved");

    Ctl.expectFailure("has moved its archive to file://" + next, backup("restore", "--dry-run"));
    assertThat(Ctl.run(backup("status")).err()).contains("has moved its archive");
    List<String> timelines = column(Ctl.run(backup("status")), "timeline");
    Ctl named = Ctl.run(backup("status", "--timeline=" + timelines.get(timelines.size() - 1)));
    assertThat(named.exitCode()).as("%s", named).isEqualTo(1);
    assertThat(named.err()).contains("has moved its archive");
    assertThat(restore("a", "--revision=6").get("savedRevision").getAsLong()).isEqualTo(6);
  }

  @Test
  void claimWarnsIfTheFormerLocationIsGone() {
    Ctl claim =
        moveTo(
            dir.resolve("next"),
            () -> Trees.unchecked(() -> Files.move(archive(), dir.resolve("gone"))));

    assertThat(claim.err()).contains("can't mark the former archive", "it lacks timeline");
    assertThat(archive()).doesNotExist();
  }

  @Test
  void claimWaitsForTheRollingRestart() {
    try (Cluster cluster = TestClusters.stopped(dir.resolve("rolling"), 2)) {
      cluster.member(0).launch("--balsa-backup-url=" + dir.resolve("old").toUri());
      cluster.member(1).start("--balsa-backup-url=" + dir.resolve("new").toUri());
      String[] claim = {"backup", "claim", "--endpoints=" + cluster.member(1).endpoint()};

      cluster.awaitLeader();
      Ctl.expectFailure("the members differ in --balsa-backup-url", claim);
      Ctl.expectFailure(
          "the members differ in --balsa-backup-url", ObjectArrays.concat(claim, "--force"));
    }
  }

  /** Restores a cluster, lets it archive, and restarts it with another backup URL. Returns the result of {@code backup claim}. */
  private Ctl moveTo(Path next, Runnable whileStopped) {
    try (Cluster cluster = TestClusters.stopped(dir.resolve("moving"), 1)) {
      ClusterMember member = cluster.member(0);
      restoreInto(member);
      try (var _ = start(cluster, archive())) {
        cluster.await(() -> snapshotRevision(archive()) > 6);
      }
      whileStopped.run();
      try (var _ = start(cluster, next)) {
        return Ctl.expectSuccess("backup", "claim", "--endpoints=" + member.endpoint());
      }
    }
  }

  private void restoreInto(ClusterMember member) {
    restore(
        member.dataDir().toString(),
        "--name=" + member.name(),
        "--initial-advertise-peer-urls=" + member.peerUrl());
  }

  private int claims() {
    return Trees.unchecked(
        () -> ObjectStore.directory(archive()).list("claims/", "", "").names().size());
  }

  @Test
  void timeAfterTheLastProofIsRefused() {
    Ctl.expectFailure("may lack changes until", backup("restore", "--dry-run", "--time=0s"));
  }

  /** Restores the latest state, and uses the new cluster once it has archived its first revision, which it returns. */
  @CanIgnoreReturnValue
  private long branch(String name, BiConsumer<Cluster, KvServer> use) {
    AtomicLong first = new AtomicLong();
    start(
        name,
        (cluster, server) -> {
          // It takes over after 1.5 s of silence.
          cluster.await(() -> first.updateAndGet(_ -> snapshotRevision(archive())) > 6);
          use.accept(cluster, server);
        });
    return first.get();
  }

  private void start(String name, BiConsumer<Cluster, KvServer> use) {
    try (Cluster cluster = TestClusters.stopped(dir.resolve(name), 1)) {
      restoreInto(cluster.member(0));
      try (KvServer server = start(cluster, archive())) {
        use.accept(cluster, server);
      }
    }
  }

  @Test
  void verifyNamesDamageThatLatestRestoreSkips() throws IOException {
    assertThat(column(Ctl.expectSuccess(backup("verify")), "result")).containsExactly("ok", "ok");
    String segment = timeline(archive()).segments(deadlineIndex).get(0).name();
    Files.writeString(archive().resolve(segment), "damaged");

    Ctl verified = Ctl.run(backup("verify"));
    assertThat(verified.exitCode()).isEqualTo(1);
    assertThat(column(verified, "result").get(0)).contains(segment, "can be restored");
    assertThat(restore("a").get("savedRevision").getAsLong()).isEqualTo(6);
  }

  @Test
  void replayNoticesDivergedState() throws IOException {
    try (KvStateMachine state = KvStateMachine.open(dir.resolve("a"), KvStateConfig.DEFAULT)) {
      TimelineReader timeline = timeline(archive());
      ArchiveReplay replay = new ArchiveReplay(timeline, state, position -> {});
      replay.restore(Moment.index(deadlineIndex));
      // Reset the state to the first snapshot, to simulate a replay that has skipped commands.
      timeline.restoreSnapshot(state, timeline.snapshots().get(0));
      assertThatThrownBy(() -> replay.advance(Moment.LATEST))
          .isInstanceOf(ArchiveReplay.DivergedException.class)
          .hasMessageContaining("differs from the cluster's state in log/");
    }
  }

  @Test
  void variablesNameArchiveKeyAndTemporaryDirectory() throws IOException {
    String url = "ETCD_BALSA_BACKUP_URL";
    String key = "ETCD_BALSA_BACKUP_KEY_FILE";
    String own = archive().toUri().toString();
    String missing = dir.resolve("missing").toString();
    assertThat(dryRun(Map.of(url, own)).out()).contains("revision 6");
    Path file = Files.writeString(dir.resolve("etcd.yml"), "balsa-backup-url: " + own);
    assertThat(dryRun(Map.of("ETCD_CONFIG_FILE", file.toString())).out()).contains("revision 6");
    assertThat(dryRun(Map.of(url, "off")).err()).contains("--from");
    assertThat(dryRun(Map.of(url, own, "TMPDIR", missing)).err()).contains(missing, "set TMPDIR");
    assertThat(dryRun(Map.of(url, own, key, missing)).err()).contains(missing);
    assertThat(dryRun(Map.of(url, "s3://other", key, missing), "--from=" + own).exitCode())
        .isZero();
  }

  private static Ctl dryRun(Map<String, String> variables, String... options) {
    return Ctl.run(
        InputStream.nullInputStream(),
        variables,
        Stream.concat(Stream.of("backup", "restore", "--dry-run"), Stream.of(options)).toList());
  }

  private Path archive() {
    return dir.resolve("archive");
  }

  private String[] backup(String command, String... options) {
    return Stream.concat(
            Stream.of(
                "backup",
                command,
                "--from=" + archive().toUri(),
                "--work-dir=" + dir.resolve("work"),
                "--write-out=json"),
            Stream.of(options))
        .toArray(String[]::new);
  }

  private JsonObject restore(String target, String... options) {
    return Ctl.expectSuccess(
            ObjectArrays.concat(backup("restore", options), "--data-dir=" + dir.resolve(target)))
        .json();
  }

  private static List<String> column(Ctl result, String name) {
    return JsonParser.parseString(result.out()).getAsJsonArray().asList().stream()
        .map(row -> row.getAsJsonObject().get(name).getAsString())
        .toList();
  }

  private static KvServer start(Cluster cluster, Path archive) {
    List<String> flags = cluster.member(0).command("--balsa-backup-url=" + archive.toUri());
    return KvServer.start(
        ServerConfig.of(Flags.parse(flags, new TreeMap<>()), Disk.ofSystem(), EAGER));
  }

  private static KvCommand.Builder put(long lease) {
    return KvCommand.newBuilder()
        .setPut(
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key" + lease)).setLease(lease));
  }

  private static EntryId commit(KvServer server, KvCommand.Builder command) {
    return ((Outcome.Committed<?>) server.node().propose(CommandCodec.encode(command)).join()).id();
  }

  private static TimelineReader timeline(Path archive) throws IOException {
    return ArchiveLocation.open(archive.toUri().toString(), Optional.empty()).readLatest();
  }

  private static void awaitSnapshot(Cluster cluster, Path archive, long revision) {
    cluster.await(() -> snapshotRevision(archive) == revision);
  }

  private static boolean isArchived(EntryId entry) {
    try {
      return timeline(original).head().end().index() >= entry.index();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long snapshotRevision(Path archive) {
    try {
      TimelineReader timeline = timeline(archive);
      List<ArchivedObject> all = timeline.snapshots();
      return all.isEmpty() ? 0 : ArchivedRevisions.of(timeline, all.get(all.size() - 1)).orElse(0L);
    } catch (IOException e) {
      return 0; // The archive is still empty.
    }
  }
}
