package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.test.Prerequisite;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Saving a snapshot with {@code balsactl}, inspecting it, and restoring it into a new cluster. */
@Timeout(180)
@Tag("slow")
final class SnapshotRestoreTest {
  private static final long BUMP = 1_000_000_000;

  @TempDir private Path dir;

  @Test
  void restoredClusterKeepsDataAtHigherRevision() throws Exception {
    Path file = dir.resolve("backup.db");
    Saved saved;
    try (Cluster old = TestClusters.start(dir.resolve("old"), 1)) {
      saved = fillAndSave(old, file);
    }
    JsonObject status =
        Ctl.expectSuccess("snapshot", "status", file.toString(), "-w", "json").json();
    assertThat(status.get("revision").getAsLong()).isEqualTo(saved.revision());
    assertThat(status.get("totalKey").getAsLong()).isEqualTo(41);
    assertThat(status.get("totalSize").getAsLong()).isEqualTo(Files.size(file));
    assertThat(status.get("hash").getAsLong()).isEqualTo(Integer.toUnsignedLong(saved.hash()));
    assertThat(status.get("version").getAsString()).isEqualTo("Balsa");
    assertThat(Ctl.expectSuccess("snapshot", "status", file.toString()).out())
        .contains("REVISION", Long.toString(saved.revision()), Integer.toHexString(saved.hash()));
    long revision = saved.revision();

    Cluster restored = TestClusters.stopped(dir.resolve("new"), 3);
    for (int i = 0; i < 3; i++) {
      Ctl made = restore(restored, i, file);
      assertThat(made.out()).contains("ends at revision " + revision);
    }
    try (restored) {
      restored.startAll();
      for (int i = 0; i < 3; i++) {
        try (MemberClient member = new MemberClient(restored, i)) {
          checkRestored(new AuthClient(member.channel()), saved);
        }
      }
      try (MemberClient member = new MemberClient(restored, 1)) {
        AuthClient root = new AuthClient(member.channel()).as("root");
        var put = root.kv().put(MemberClient.putRequest("key0", "new"));
        watchFromBeforeIsTold(root, revision + 1, put.getHeader().getRevision() - 1);
      }
      restored.member(2).stop();
      restored.member(2).start();
      restored.awaitReady(restored.members());
      assertThat(restored.members().stream().map(SnapshotRestoreTest::clusterId).distinct())
          .hasSize(1);
    }
  }

  @Test
  void restoreWarnsThatItKeepsTheCorruptAlarm() {
    Path file = dir.resolve("backup.db");
    try (Cluster old = TestClusters.start(dir.resolve("old"), 1)) {
      var raise =
          AlarmRequest.newBuilder()
              .setAction(AlarmRequest.AlarmAction.ACTIVATE)
              .setAlarm(AlarmType.CORRUPT);
      old.member(0).client().maintenance().alarm(raise.build());
      Ctl.expectSuccess("snapshot", "save", file.toString(), "--endpoints=" + old.clientUrls());
    }
    try (Cluster restored = TestClusters.stopped(dir.resolve("new"), 1)) {
      assertThat(restore(restored, 0, file).err()).contains("CORRUPT", "balsactl alarm disarm");
      restored.startAll();
      String endpoint = "--endpoints=" + restored.clientUrls();
      Ctl.expectFailure("corrupt cluster", "put", "key", "value", endpoint);

      Ctl.expectSuccess("alarm", "disarm", endpoint);

      restored.await(() -> Ctl.run("put", "key", "value", endpoint).exitCode() == 0);
      assertThat(restored.member(0).client().status().getHeader().getRevision())
          .isGreaterThan(BUMP);
    }
  }

  @Test
  void repeatedRestoreOfOneFileReusesNoRevision() throws Exception {
    Path file = save(dir.resolve("old"), dir.resolve("backup.db"));
    long highest = 0;
    for (String options : List.of("", "--bump-revision=1000000000 --mark-compacted", "")) {
      try (Cluster restored = TestClusters.stopped(dir.resolve("after" + highest), 1)) {
        restore(restored, 0, file, options.isEmpty() ? new String[0] : options.split(" ", -1));
        restored.startAll();
        try (MemberClient member = new MemberClient(restored, 0)) {
          assertThat(member.put("key", "first")).isGreaterThan(highest);
          highest = member.put("key", "second");
        }
      }
    }
  }

  private static long clusterId(ClusterMember member) {
    try (StoreClient root =
        StoreClient.builder(List.of(member.clientUrl())).user("root", "pw-root").build()) {
      return root.status().getHeader().getClusterId();
    }
  }

  /** Properties of the saved cluster. */
  private record Saved(long revision, long lease, long clusterId, int hash) {}

  private static Saved fillAndSave(Cluster old, Path file) {
    try (MemberClient member = new MemberClient(old, 0)) {
      for (int i = 0; i < 50; i++) {
        member.put("key" + i % 40, "value" + i);
      }
      long lease = member.grant(3600);
      ResponseHeader leased =
          member
              .kv()
              .put(MemberClient.putRequest("leased", "value").toBuilder().setLease(lease).build())
              .getHeader();
      int hash = member.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHash();
      assertThat(new AuthClient(member.channel()).enableAuth()).isNotNull();
      String[] save = {
        "snapshot", "save", file.toString(), "--endpoints=" + old.member(0).clientUrl()
      };
      Ctl.expectFailure("can't save a snapshot from any endpoint", save);
      Ctl.expectFailure(
          "permission denied",
          Stream.concat(Arrays.stream(save), Stream.of("--user=ada:pw-ada"))
              .toArray(String[]::new));
      assertThat(file).doesNotExist();
      Ctl saved =
          Ctl.expectSuccess(
              "snapshot",
              "save",
              file.toString(),
              "--endpoints=http://127.0.0.1:1," + old.member(0).clientUrl(),
              "--user=root",
              "--password=pw-root");
      assertThat(saved.out())
          .contains("Saved a snapshot of " + old.member(0).clientUrl() + " to " + file);
      assertThat(saved.err()).startsWith("http://127.0.0.1:1: ");
      return new Saved(leased.getRevision(), lease, leased.getClusterId(), hash);
    }
  }

  private static void checkRestored(AuthClient anybody, Saved saved) {
    AuthClient root = anybody.as("root");
    var all =
        root.kv()
            .range(
                RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setRangeEnd(ByteString.copyFromUtf8("m"))
                    .build());
    assertThat(all.getHeader().getRevision()).isGreaterThanOrEqualTo(saved.revision() + BUMP);
    assertThat(all.getHeader().getClusterId()).isNotEqualTo(saved.clusterId());
    assertThat(all.getCount()).isEqualTo(41);
    for (int i = 0; i < 40; i++) {
      assertThat(root.kv().range(MemberClient.rangeRequest("key" + i)).getKvs(0).getValue())
          .isEqualTo(ByteString.copyFromUtf8("value" + (i < 10 ? i + 40 : i)));
    }
    assertThat(
            root.lease()
                .leaseTimeToLive(
                    LeaseTimeToLiveRequest.newBuilder().setID(saved.lease()).setKeys(true).build())
                .getKeysList())
        .containsExactly(ByteString.copyFromUtf8("leased"));
    assertThat(root.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList())
        .containsExactly("ada", "root");
    assertThat(root.members().memberList(MemberListRequest.getDefaultInstance()).getMembersList())
        .extracting(member -> member.getName())
        .contains("m0", "m1", "m2")
        .hasSize(3);
  }

  /** Resumes a watch of the old cluster, as a client-side cache does. It must fail with the compacted revision. */
  private static void watchFromBeforeIsTold(AuthClient root, long from, long compacted)
      throws Exception {
    BlockingQueue<WatchResponse> answers = new LinkedBlockingQueue<>();
    var requests = WatchGrpc.newStub(root.channel()).watch(new QueueingObserver<>(answers));
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key0"))
                    .setStartRevision(from))
            .build());
    WatchResponse answer = answers.poll(30, TimeUnit.SECONDS);
    while (answer != null && !answer.getCanceled()) {
      assertThat(answer.getEventsCount()).isZero();
      answer = answers.poll(30, TimeUnit.SECONDS);
    }
    assertThat(answer).isNotNull();
    assertThat(answer.getCompactRevision()).isEqualTo(compacted);
    requests.onCompleted();
  }

  @Test
  void restoreNeverOverwritesExistingData() throws Exception {
    Path file = save(dir.resolve("old"), dir.resolve("backup.db"));
    Cluster restored = TestClusters.stopped(dir.resolve("new"), 1);
    Path draft = dir.resolve("new/m0/data/.restoring/member/balsa/state");
    Files.createDirectories(draft);
    Files.writeString(draft.resolve("left"), "by an interrupted restore");

    restore(restored, 0, file, "--bump-revision=0");
    assertThat(restored.member(0).filesDir().resolve("state/left")).doesNotExist();
    assertThat(dir.resolve("new/m0/data/.restoring")).doesNotExist();
    byte[] identity = Files.readAllBytes(restored.member(0).filesDir().resolve("identity"));

    Ctl.expectFailure(
        "isn't empty. Nothing was written",
        restoreCommand(restored, 0, file, "--initial-cluster-token=other"));
    assertThat(restored.member(0).filesDir().resolve("identity")).hasBinaryContent(identity);
    Ctl.expectFailure(
        "--mark-compacted requires --bump-revision",
        restoreCommand(restored, 0, file, "--bump-revision=0", "--mark-compacted"));

    try (restored) {
      restored.startAll();
      try (MemberClient member = new MemberClient(restored, 0)) {
        assertThat(member.get("key")).isEqualTo("saved");
        assertThat(member.put("key", "again")).isEqualTo(3);
      }
    }
  }

  @Test
  void corruptSnapshotIsRejectedWithoutCreatingFiles() throws Exception {
    Path file = save(dir.resolve("old"), dir.resolve("backup.db"));
    byte[] damaged = Files.readAllBytes(file);
    damaged[damaged.length / 2] ^= 4;
    Files.write(file, damaged);
    Cluster restored = TestClusters.stopped(dir.resolve("new"), 1);
    Ctl.expectFailure("the snapshot " + file + " is damaged ", restoreCommand(restored, 0, file));
    Ctl.expectFailure(
        "the snapshot " + file + " is damaged ", "snapshot", "status", file.toString());
    assertThat(dir.resolve("new/m0")).isEmptyDirectory();
    try (Stream<Path> files = Files.list(dir)) {
      assertThat(files.map(path -> path.getFileName().toString()))
          .containsExactlyInAnyOrder("old", "new", "backup.db");
    }
  }

  @Test
  void snapshotSavedByEtcdctlCanBeRestored() throws Exception {
    Prerequisite.ETCD.assume(Programs.onPath("etcdctl").isPresent());
    Path file = dir.resolve("etcdctl.db");
    try (Cluster old = TestClusters.start(dir.resolve("old"), 1);
        MemberClient member = new MemberClient(old, 0)) {
      member.put("key", "saved");
      ProcessBuilder save =
          new ProcessBuilder(
                  "etcdctl",
                  "--endpoints=" + old.member(0).clientUrl(),
                  "snapshot",
                  "save",
                  file.toString())
              .redirectErrorStream(true);
      Process process = save.start();
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(output).isZero();
    }
    assertThat(
            Ctl.expectSuccess("snapshot", "status", file.toString(), "-w", "json")
                .json()
                .get("revision")
                .getAsLong())
        .isEqualTo(2);
    Cluster restored = TestClusters.stopped(dir.resolve("new"), 1);
    restore(restored, 0, file);
    try (restored) {
      restored.startAll();
      try (MemberClient member = new MemberClient(restored, 0)) {
        assertThat(member.get("key")).isEqualTo("saved");
      }
    }
  }

  private static Path save(Path cluster, Path file) throws Exception {
    try (Cluster old = TestClusters.start(cluster, 1);
        MemberClient member = new MemberClient(old, 0)) {
      member.put("key", "saved");
      Ctl.expectSuccess(
          "snapshot", "save", file.toString(), "--endpoints=" + old.member(0).clientUrl());
    }
    return file;
  }

  private static Ctl restore(Cluster cluster, int i, Path file, String... more) {
    return Ctl.expectSuccess(restoreCommand(cluster, i, file, more));
  }

  private static String[] restoreCommand(Cluster cluster, int i, Path file, String... more) {
    return Stream.concat(
            Stream.of(
                "snapshot",
                "restore",
                file.toString(),
                "--name=m" + i,
                "--initial-cluster=" + cluster.initialCluster(),
                "--initial-advertise-peer-urls=" + cluster.member(i).peerUrl(),
                "--data-dir=" + cluster.member(i).dataDir()),
            Arrays.stream(more))
        .toArray(String[]::new);
  }
}
