package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.JoinToken;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.server.TestClusters;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.model.Founding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code balsactl restore}, with nothing but the source, the moment and the data directory. The simulator adds power failures. */
@Timeout(180)
@Tag("slow")
final class RestoreCommandTest {
  @TempDir private Path dir;

  @Test
  void clusterGoesBackAndOwnsItsArchiveAtOnce() {
    String archive = dir.resolve("archive").toUri().toString();
    try (Cluster cluster =
        TestClusters.start(dir.resolve("c"), 3, "--balsa-backup-url=" + archive)) {
      ClusterMember first = cluster.member(0);
      String moment = "--revision=" + put(first, "good");
      cluster.await(() -> Ctl.run("restore", archive, moment, "--dry-run").exitCode() == 0);
      long seen = put(first, "mistake");
      Ctl.expectFailure("is running", "restore", archive, moment, dataDir(first));
      first.stop();

      JsonObject restored =
          Ctl.expectSuccess("restore", archive, moment, dataDir(first), "-w=json").json();
      String token = restored.get("token").getAsString();
      Ctl.expectFailure("incomplete", "restore", "--join=" + token.substring(1), dataDir(first));
      for (ClusterMember other : List.of(cluster.member(1), cluster.member(2))) {
        other.stop();
        Ctl.expectSuccess("restore", "--join=" + token, dataDir(other));
        assertThat(Ctl.expectSuccess("restore", "--join=" + token, dataDir(other)).out())
            .contains("Nothing changed");
      }
      cluster.startAll();

      assertThat(get(cluster.member(2))).isEqualTo("good");
      assertThat(put(cluster.member(1), "later")).isGreaterThan(seen);
      cluster.await(
          () -> Ctl.run("backup", "status", "--from=" + archive).out().contains("former"));
      String former = restored.get("formerData").getAsString();
      Ctl.expectFailure("the archive has", "restore", former, "--dry-run");
      assertThat(Ctl.expectSuccess("restore", former, "--dry-run", "--balsa-backup-url=off").err())
          .contains("after revision " + seen, "intact");
    }
  }

  @Test
  void survivorServesAloneAndEmptyMembersJustStart() {
    try (Cluster cluster = TestClusters.stopped(dir.resolve("c"), 3)) {
      ClusterMember survivor = cluster.member(0);
      survivor.addFlags(List.of("--wal-dir=" + dir.resolve("wal")));
      cluster.startAll();
      long seen = put(survivor, "kept");
      cluster.stopAll();
      Trees.delete(cluster.member(1).dataDir());
      Trees.delete(cluster.member(2).dataDir());

      JsonObject restored =
          Ctl.expectSuccess("restore", survivor.dataDir().toString(), dataDir(survivor), "-w=json")
              .json();
      survivor.start();
      assertThat(get(survivor)).isEqualTo("kept");
      assertThat(put(survivor, "alone")).isGreaterThan(seen + 1);

      cluster.startAll();
      assertThat(get(cluster.member(2))).isEqualTo("alone");
      assertThat(survivor.server().node().status().membership().voters()).hasSize(3);
      assertThat(
              Ctl.expectSuccess("restore", restored.get("formerData").getAsString(), "--dry-run")
                  .err())
          .contains("after revision " + seen, "intact");
    }
  }

  @Test
  void emptiedMembersThatHaveAcceptedAWriteStopForTheRestoredOne() {
    try (Cluster cluster = TestClusters.start(dir.resolve("c"), 3)) {
      ClusterMember first = cluster.member(0);
      List<ClusterMember> emptied = List.of(cluster.member(1), cluster.member(2));
      long began = first.server().node().identity().cluster();
      put(first, "real");
      String file = dir.resolve("backup.db").toString();
      Ctl.expectSuccess("snapshot", "save", file, "--endpoints=" + first.endpoint());
      cluster.stopAll();
      emptied.forEach(member -> Trees.delete(member.dataDir()));
      JsonObject restored = Ctl.expectSuccess("restore", file, dataDir(first), "-w=json").json();
      String token = restored.get("token").getAsString();
      assertThat(JoinToken.parse(token).origin()).isEqualTo(new DataOrigin(began));
      long second = Founding.of(began).orElseThrow().unixSeconds();
      cluster.await(() -> Instant.now().getEpochSecond() > second);
      emptied.forEach(member -> member.launch("--balsa-bootstrap-quorum=majority"));
      cluster.awaitReady(emptied);
      put(emptied.getFirst(), "stray");

      first.launch();
      for (ClusterMember member : emptied) {
        cluster.await(() ->
            Ctl.run("doctor", "--endpoints=" + member.endpoint()).out().contains("restore --join"));
      }
      for (ClusterMember member : emptied) {
        member.stop();
        Ctl.expectSuccess("restore", "--join=" + token, dataDir(member));
      }
      cluster.startAll();

      assertThat(get(emptied.getLast())).isEqualTo("real");
    }
  }

  @Test
  void memberRefusesTheTokenOfOtherMachinesOrOfAClusterThatItHasLeft() {
    String here = "--data-dir=" + dir.resolve("n2");
    String first = "--join=" + token(1, "n2=http://127.0.0.1:2");
    Ctl.expectSuccess("restore", first, here, "--name=n2");

    String foreign = "--join=" + token(2, "n2=http://127.0.0.1:3");
    Ctl.expectFailure("this member is at http://127.0.0.1:2", "restore", foreign, here);
    Ctl.expectFailure("none is named n3", "restore", foreign, here, "--name=n3");
    Ctl.expectSuccess("restore", foreign, here, "--name=n2");

    Ctl.expectFailure("has left", "restore", first, here, "--name=n2");
  }

  @Test
  void repeatedRestoreFindsItsMembersAfterACrashBetweenTheMoves() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("c"), 1)) {
      ClusterMember member = cluster.member(0);
      String file = dir.resolve("backup.db").toString();
      Ctl.expectSuccess("snapshot", "save", file, "--endpoints=" + member.endpoint());
      member.stop();
      String members =
          "--initial-cluster=%s,m1=http://127.0.0.1:1".formatted(cluster.initialCluster());
      Ctl.expectSuccess("restore", file, dataDir(member), members);
      Path staging = Files.createDirectory(member.dataDir().resolve(".restoring"));
      Files.move(member.dataDir().resolve("member"), staging.resolve("member"));
      Files.writeString(staging.resolve("plan"), "step=INSTALL\nformer=former-1\n");

      assertThat(Ctl.expectSuccess("restore", file, dataDir(member)).out())
          .contains("--join", member.peerUrl(), "http://127.0.0.1:1");
    }
  }

  @Test
  void repeatedRestoreKeepsTheNamesOfMembersThatHaveNotJoined() {
    try (Cluster cluster = TestClusters.start(dir.resolve("c"), 2)) {
      ClusterMember first = cluster.member(0);
      String file = dir.resolve("backup.db").toString();
      Ctl.expectSuccess("snapshot", "save", file, "--endpoints=" + first.endpoint());
      cluster.stopAll();
      Ctl.expectSuccess("restore", file, dataDir(first));

      assertThat(Ctl.expectSuccess("restore", file, dataDir(first)).out())
          .contains(cluster.initialCluster());
    }
  }

  /** {@code --bump-revision} stands in for a clock that was years ahead. */
  @Test
  void restoreBeginsAboveTheDataOfItsMachineWhateverTheClockShows() {
    try (Cluster cluster = TestClusters.start(dir.resolve("c"), 1)) {
      ClusterMember member = cluster.member(0);
      String file = dir.resolve("backup.db").toString();
      Ctl.expectSuccess("snapshot", "save", file, "--endpoints=" + member.endpoint());
      long seen = putAfterRestore(member, file, "--bump-revision=900000000000000");

      long second = putAfterRestore(member, file, "-w=json");
      assertThat(second).isGreaterThan(seen);

      assertThat(putAfterRestore(member, file, "--bump-revision=0")).isLessThan(seen);
      assertThat(putAfterRestore(member, file, "-w=json")).isGreaterThan(second);
    }
  }

  private static long putAfterRestore(ClusterMember member, String file, String option) {
    member.stop();
    Ctl.expectSuccess("restore", file, dataDir(member), option);
    member.start();
    return put(member, "value");
  }

  private static JoinToken token(long cluster, String member) {
    return new JoinToken(
        cluster,
        DataOrigin.UNDATED,
        "n1",
        InitialCluster.parse("n1=http://127.0.0.1:1," + member, "").peerUrls());
  }

  private static String dataDir(ClusterMember member) {
    return "--data-dir=" + member.dataDir();
  }

  private static long put(ClusterMember member, String value) {
    return Ctl.expectSuccess("put", "key", value, "-w=json", "--endpoints=" + member.endpoint())
        .json()
        .getAsJsonObject("header")
        .get("revision")
        .getAsLong();
  }

  private static String get(ClusterMember member) {
    return Ctl.expectSuccess("get", "key", "--print-value-only", "--endpoints=" + member.endpoint())
        .out()
        .strip();
  }
}
