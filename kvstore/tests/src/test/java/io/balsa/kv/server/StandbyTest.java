package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.model.FirstRevision;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.admin.ClaimBackupRequest;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.standby.StandbyGrpc;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.test.Prerequisite;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A standby cluster follows its source, and is promoted without it. */
@Timeout(180)
@Tag("slow")
final class StandbyTest {
  private static final String SMALLEST = "--balsa-memory=30MiB";
  private static final long BUMP = 1_000_000_000;
  private static final String FAST_LOGIN = "--bcrypt-cost=4";

  @TempDir private Path dir;

  @Test
  void followsArchiveAndBeginsOwnTimeline() throws Exception {
    String url = dir.resolve("archive").toUri().toString();
    String from = "--from=" + url;
    try (Cluster source =
            TestClusters.start(dir.resolve("source"), 1, FAST_LOGIN, "--balsa-backup-url=" + url);
        Cluster standby =
            TestClusters.stopped(dir.resolve("standby"), 1, "--balsa-backup-url=" + url);
        Cluster second = TestClusters.stopped(dir.resolve("second"), 1)) {
      source.await(() -> Ctl.run("backup", "verify", from).exitCode() == 0);
      restore(standby, "backup restore " + from);
      restore(second, "backup restore " + from);
      assertThat(ctl(second, "standby status")).contains("timeline");
      failOver(source, standby, from);
      long failedOverMillis = System.currentTimeMillis();

      standby.await(() -> Ctl.run("backup", "status", from).out().matches("(?s).* [0-9]{13} .*"));
      Ctl.expectFailure("can't choose among the timelines", args(second, "standby follow " + from));
      assertThat(ctl(standby, "backup claim --force")).contains("Taking over from timeline");
      Ctl.expectFailure("the archive is on timeline", args(second, "standby follow " + from));
      assertThat(promotedAt(ctl(second, "standby promote --force")))
          .isGreaterThan(FirstRevision.ofNewHistory(0, failedOverMillis));
    }
  }

  @Test
  void laggingMemberClaimsTheArchiveAfterThePromotion() throws Exception {
    String backup = "--balsa-backup-url=" + dir.resolve("archive").toUri();
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1);
        Cluster standby = TestClusters.stopped(dir.resolve("standby"), 3, backup)) {
      restore(standby, "snapshot restore " + snapshot(source));
      var request = ClaimBackupRequest.newBuilder().setForce(true).build();

      var claim =
          LaggingMember.callAfter(
              standby,
              () -> follow(standby, FollowedChanges.newBuilder().setPromoteBump(1)),
              lagging -> AdminGrpc.newBlockingStub(lagging.channel()).claimBackup(request));

      assertThat(claim.getTimeline()).isNotEmpty();
    }
  }

  @Test
  void followsRunningCluster() throws Exception {
    followRunning(TestClusters.start(dir.resolve("source"), 1, FAST_LOGIN));
  }

  @Test
  void followsRunningEtcd() throws Exception {
    Prerequisite.ETCD.assume(Programs.onPath("etcd").isPresent());
    followRunning(TestClusters.etcd(dir.resolve("source"), 1, List.of(FAST_LOGIN)));
  }

  private void followRunning(Cluster source) throws Exception {
    try (source;
        Cluster standby = TestClusters.stopped(dir.resolve("standby"), 1)) {
      restore(standby, "snapshot restore " + snapshot(source));
      failOver(source, standby, fromCluster(source));
    }
  }

  @Test
  void wrongSourceChangesNeitherCluster() throws Exception {
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1);
        Cluster other = TestClusters.start(dir.resolve("other"), 1);
        Cluster standby = TestClusters.stopped(dir.resolve("standby"), 1)) {
      Stream.of("put key one", "put key two").forEach(line -> ctl(source, line));
      restore(standby, "snapshot restore " + snapshot(source));
      Stream.of("put key one", "put key another", "put key ahead", "lease grant 600")
          .forEach(line -> ctl(other, line));
      String before = ctl(standby, "endpoint hashkv") + ctl(standby, "standby status");

      expectRefusal(standby, standby, "the same cluster");
      expectRefusal(standby, other, "differs at revision 3");
      ctl(other, "compaction 2"); // The checksums can no longer be compared.
      expectRefusal(standby, other, "differs at revision 3");
      ctl(other, "compaction 4");
      expectRefusal(standby, other, "can't be compared");
      Stream.of("put key later", "compaction 5").forEach(line -> ctl(other, line));
      expectRefusal(standby, other, "has compacted revision 5");

      assertThat(ctl(standby, "endpoint hashkv") + ctl(standby, "standby status"))
          .isEqualTo(before);
      assertThat(ctl(standby, "get key --rev=1")).as("not compacted").isEmpty();
      assertThat(ctl(standby, "lease list")).startsWith("found 0 leases");

      Stream.of("put key three", "compaction 2").forEach(line -> ctl(source, line));
      assertThat(ctl(standby, "standby promote --planned " + fromCluster(source)))
          .contains("accepts writes after revision 4");
    }
  }

  private static void expectRefusal(Cluster standby, Cluster source, String message) {
    for (String command : List.of("standby follow ", "standby promote --planned ")) {
      Ctl.expectFailure(message, args(standby, command + fromCluster(source)));
    }
    assertThat(ctl(source, "alarm list")).isEmpty();
  }

  @Test
  void unplannedPromotionIsRefusedWhileTheSourceSeemsToRun() throws Exception {
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1);
        Cluster standby = TestClusters.stopped(dir.resolve("standby"), 1)) {
      restore(standby, "snapshot restore " + snapshot(source));
      Ctl.expectFailure("has never followed", args(standby, "standby promote"));
      FollowedChanges.Builder seen = FollowedChanges.newBuilder();
      seen.getPositionBuilder().setCompleteMillis(System.currentTimeMillis());
      follow(standby, seen);
      Ctl.expectFailure("--planned", args(standby, "standby promote"));

      seen.getPositionBuilder().setCompleteMillis(System.currentTimeMillis() - 60_000);
      follow(standby, seen);
      assertThat(ctl(standby, "standby promote --dry-run")).contains("s ago", "loses");
      assertThat(ctl(standby, "standby promote")).contains("loses", "is promoted");
    }
  }

  @Test
  void refusesLeasesAndUsersBeyondItsHeap() throws Exception {
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1);
        Cluster standby = TestClusters.stopped(dir.resolve("standby"), 1, SMALLEST)) {
      restore(standby, "snapshot restore " + snapshot(source));
      FollowedChanges.Builder roles = FollowedChanges.newBuilder();
      roles.getAuthBuilder().addRolesBuilder().setName(ByteString.copyFrom(new byte[500_000]));

      follow(standby, leases(1, 9000));
      follow(standby, leases(1, 9000)); // Known leases need no further memory.
      for (FollowedChanges.Builder more : List.of(leases(9001, 9000), roles)) {
        assertThatThrownBy(() -> follow(standby, more)).hasMessageContaining("BALSA_HEAP");
      }

      standby.member(0).stop();
      standby.startAll(); // The leases exceed the limit for grants.
      follow(standby, FollowedChanges.newBuilder().setPromoteBump(1));
      assertThat(ctl(standby, "lease list")).startsWith("found 9000 leases");
    }
  }

  @Test
  void memberThatCannotHoldTheLeasesNamesTheHeapThatItNeeds() throws Exception {
    try (Cluster source = TestClusters.start(dir.resolve("source"), 1);
        Cluster standby =
            TestClusters.stopped(dir.resolve("standby"), 1, "--balsa-memory=128MiB")) {
      restore(standby, "snapshot restore " + snapshot(source));
      for (int first = 1; first < 56_000; first += 8000) {
        follow(standby, leases(first, 8000));
      }
      standby.member(0).stop();

      assertThatThrownBy(() -> standby.member(0).start(SMALLEST))
          .hasMessageContainingAll("56000 leases", "BALSA_HEAP=");
      standby.startAll();
    }
  }

  private static FollowedChanges.Builder leases(int first, int count) {
    FollowedChanges.Builder changes = FollowedChanges.newBuilder();
    for (int id = first; id < first + count; id++) {
      changes.addGrantedLeasesBuilder().setID(id).setTTL(3600);
    }
    return changes;
  }

  private static void follow(Cluster standby, FollowedChanges.Builder changes) {
    var _ =
        StandbyGrpc.newBlockingStub(standby.member(0).client().channel()).follow(changes.build());
  }

  private static void failOver(Cluster source, Cluster standby, String from) throws Exception {
    String kept = ctl(source, "lease grant 3600").split(" ", -1)[1];
    String revoked = ctl(source, "lease grant 600").split(" ", -1)[1];
    ctl(source, "put gone soon --lease=" + revoked);
    ctl(source, "put key one --lease=" + kept);
    followUntil(standby, from, "get key", "one");
    standby.member(0).stop();
    standby.startAll();

    for (String large : List.of("a", "b", "c")) { // Together, they exceed a request.
      ctl(source, "put large/" + large.repeat(600_000) + " value");
    }
    ctl(source, "del --prefix large/"); // So does this single revision.
    Stream.of(
            "lease revoke " + revoked,
            "lease grant 900",
            "user add root:pw",
            "role add root",
            "user grant-role root root",
            "auth enable",
            "compaction 4")
        .forEach(line -> ctl(source, line));
    String hash = ctl(source, "endpoint hashkv").split(",", 2)[1];
    FutureTask<Ctl> follower =
        new FutureTask<>(() -> Ctl.run(args(standby, "standby follow " + from)));
    new Thread(follower, "follower").start();
    try {
      standby.await(() ->
          follower.isDone() || Ctl.run(args(standby, "endpoint hashkv")).out().contains(hash));
      promoteWithoutSource(source, standby, kept);
      Ctl ended = follower.get();
      assertThat(ended.exitCode()).as("%s", ended).isZero();
      assertThat(ended.out()).contains("Finished");
    } finally {
      follower.cancel(true);
    }
    Ctl.expectFailure("If you have promoted it", args(standby, "standby follow " + from));
  }

  private static void promoteWithoutSource(Cluster source, Cluster standby, String kept)
      throws Exception {
    List<String> leases = ctl(source, "lease list").lines().toList();
    source.member(0).stop();

    promote(standby, 8);
    assertThat(ctl(standby, "lease list").lines()).containsExactlyInAnyOrderElementsOf(leases);
    assertThat(ctl(standby, "lease timetolive --keys " + kept)).contains("TTL(3600s)", "[key]");
    assertThat(ctl(standby, "auth status")).contains("true");
    assertThat(ctl(standby, "user get root")).contains("Roles: root");
  }

  private static long promotedAt(String output) {
    return Long.parseLong(output.replaceAll("(?s).*after revision ([0-9]+).*", "$1"));
  }

  private static void promote(Cluster standby, long last) throws Exception {
    try (StoreClient client =
            StoreClient.builder(List.of(standby.member(0).clientUrl())).user("root", "pw").build();
        WatchQueue current = watch(client, 0);
        WatchQueue ahead = watch(client, last + 5)) {
      String output = ctl(standby, "standby promote --force");
      assertThat(output).doesNotContain("unknown");
      long first = promotedAt(output);
      assertThat(first).isGreaterThan(last + BUMP);
      assertThat(ctl(standby, "standby promote")).contains("already promoted");
      assertThat(current.take().getCompactRevision()).isEqualTo(first);
      assertThat(ahead.take().getCompactRevision()).isEqualTo(first);
      Ctl.expectFailure("compacted", args(standby, "get key --rev=" + (last + 1)));
      try (WatchQueue fresh = watch(client, first)) {
        ctl(standby, "put new value");
        assertThat(fresh.take().getEvents(0).getKv().getModRevision()).isEqualTo(first + 1);
      }
    }
  }

  private static WatchQueue watch(StoreClient client, long from) {
    return client.watchQueue(KeySpan.ALL.watch().setStartRevision(from).build());
  }

  private static void followUntil(Cluster standby, String from, String query, String expected)
      throws Exception {
    StringWriter out = new StringWriter();
    Thread follower =
        Ctl.start(InputStream.nullInputStream(), out, args(standby, "standby follow " + from));
    try {
      standby.await(
          () -> !follower.isAlive() || Ctl.run(args(standby, query)).out().contains(expected));
      assertThat(follower.isAlive()).as("%s", out).isTrue();
    } finally {
      follower.interrupt();
      follower.join();
    }
  }

  private Path snapshot(Cluster source) {
    ctl(source, "snapshot save " + dir.resolve("snapshot"));
    return dir.resolve("snapshot");
  }

  static void restore(Cluster standby, String command) {
    for (var member : standby.members()) {
      Ctl.expectSuccess(
          "%s --standby --name=m%d --initial-cluster=%s --initial-advertise-peer-urls=%s --data-dir=%s"
              .formatted(
                  command,
                  member.number(),
                  standby.initialCluster(),
                  member.peerUrl(),
                  member.dataDir())
              .split(" ", -1));
    }
    standby.startAll();
  }

  private static String fromCluster(Cluster source) {
    return "--from-cluster=" + source.member(0).endpoint();
  }

  private static String ctl(Cluster cluster, String line) {
    return Ctl.expectSuccess(args(cluster, line)).out();
  }

  private static String[] args(Cluster cluster, String line) {
    return (line + " --user=root:pw --endpoints=" + cluster.member(0).endpoint()).split(" ", -1);
  }
}
