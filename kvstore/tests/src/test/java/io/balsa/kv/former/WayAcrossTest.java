package io.balsa.kv.former;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.embedded.EmbeddedMember;
import io.balsa.kv.former.Application.Greeting;
import io.balsa.kv.former.Application.Journal;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the steps that a refusal recommends, with the exports of a development build. */
@Tag("slow")
@Timeout(120)
final class WayAcrossTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final String endpoint = "http://" + FreePorts.HOST + ":" + FreePorts.take();
  private final String peer = "http://" + FreePorts.HOST + ":" + FreePorts.take();
  private final ManualRuntime runtime = new ManualRuntime(1);

  @TempDir private Path dir;

  @Test
  void snapshotBringsHistoryLeasesAndUsers() throws IOException {
    try (EmbeddedMember _ = restore(dir.resolve("new-archive"));
        StoreClient root = client("root", "former");
        StoreClient alice = client("alice", "secret")) {
      var now = root.kv().range(allKeysAt(0));
      assertThat(now.getHeader().getRevision()).isEqualTo(6);
      assertThat(now.getKvsList())
          .extracting(
              kv -> kv.getKey().toStringUtf8(),
              kv -> kv.getCreateRevision(),
              kv -> kv.getModRevision(),
              kv -> kv.getVersion())
          .containsExactly(tuple("a", 2L, 3L, 2L), tuple("leased", 6L, 6L, 1L));
      assertThat(valuesAt(root, 2)).containsExactly("1");
      assertThat(valuesAt(root, 4)).containsExactly("2", "x");
      assertThat(valuesAt(root, 5)).containsExactly("2");

      var lease =
          root.leases()
              .leaseTimeToLive(
                  LeaseTimeToLiveRequest.newBuilder()
                      .setID(now.getKvs(1).getLease())
                      .setKeys(true)
                      .build());
      assertThat(lease.getGrantedTTL()).isEqualTo(3600);
      assertThat(lease.getKeysList()).containsExactly(ByteString.copyFromUtf8("leased"));

      assertThat(alice.get("a").join().orElseThrow().text()).isEqualTo("2");
      assertThatThrownBy(() -> alice.get("leased").join())
          .hasMessageContaining("permission denied");

      Await.until(
          "the new archive can be restored",
          PATIENCE,
          () ->
              Ctl.run("backup", "verify", "--from=" + dir.resolve("new-archive").toUri()).exitCode()
                  == 0);
    }
  }

  /** The snapshot names the archive's history, so the restored cluster would otherwise succeed the former one there. */
  @Test
  void restoredClusterLeavesTheFormerArchiveAlone() throws IOException {
    Path archive = Samples.unzip("archive", dir);
    Map<Path, ByteBuffer> before = Samples.content(archive);
    try (EmbeddedMember _ = restore(archive);
        StoreClient root = client("root", "former")) {
      Await.until(
          "the archiver has refused or written",
          PATIENCE,
          () -> backupError(root).contains("use an empty location") || hasArchived(root));
      assertThat(backupError(root)).contains("has file format 1, written by an older version");
      Ctl.expectFailure(
          "has file format 1",
          "backup",
          "claim",
          "--force",
          "--endpoints=" + endpoint,
          "--user=root:former");
    }
    assertThat(Samples.content(archive)).isEqualTo(before);
  }

  @Test
  void importBringsTheStateOfGroups() throws IOException {
    List<String> rows = Samples.lines("journal.txt");
    String text = Samples.lines("greeting.txt").getFirst();
    try (RaftServer server = bootstrap(dir.resolve("new-archive"))) {
      server.importGroup("greeting", Application.greeting(text));
      server.importGroup("journal", scratch -> load(new Journal(scratch), rows));
      server.admin().awaitReady(PATIENCE);

      var greeting = ReplicatedObject.of(server.group("greeting"), Greeting.class);
      assertThat(runtime.join(greeting.async(Greeting::text))).isEqualTo("hello1hello2");
      runtime.join(server.group("journal").propose(Bytes.utf8("new")));
      assertThat(
              runtime
                  .join(server.group("journal").query(ReadMode.LINEARIZABLE, Bytes.EMPTY))
                  .toUtf8())
          .isEqualTo("0 round1\n1 round2\n2 new");
    }
  }

  @Test
  void serverNeitherRestoresNorContinuesTheFormerArchive() throws IOException {
    Path archive = Samples.unzip("groups-archive", dir);
    Map<Path, ByteBuffer> before = Samples.content(archive);
    try (RaftServer server = bootstrap(archive)) {
      assertThatThrownBy(() -> server.importGroup("greeting", Application.greeting("")))
          .hasMessageContaining("use an empty archive");
      assertThatThrownBy(
              () -> {
                server.admin().restoreGroup("journal", Instant.MAX);
                server.admin().awaitReady(PATIENCE);
              })
          .hasMessageContainingAll("has file format 1", "docs/library/importing.md")
          .hasMessageNotContaining("damaged");
    }
    assertThat(Samples.content(archive)).isEqualTo(before);
  }

  private static Journal load(Journal journal, List<String> rows) {
    for (String row : rows) {
      String[] fields = row.split(" ", 2);
      journal.load(db -> db.put(Bytes.ofLong(Long.parseLong(fields[0])), Bytes.utf8(fields[1])));
    }
    return journal;
  }

  private RaftServer bootstrap(Path archive) {
    RaftServer server =
        Application.server(dir.resolve("new"), runtime)
            .archive(archive)
            .importedGroup("greeting", Application.greeting(""))
            .importedGroup("journal", Journal::new)
            .start();
    server.admin().bootstrap();
    return server;
  }

  private EmbeddedMember restore(Path archive) throws IOException {
    String dataDir = "--data-dir=" + dir.resolve("new");
    String advertised = "--initial-advertise-peer-urls=" + peer;
    Path saved = Samples.unzip("saved", dir).resolve("etcdctl.db");
    Ctl.expectSuccess(
        "snapshot", "restore", saved.toString(), "--bump-revision=0", dataDir, advertised);
    EmbeddedMember member =
        EmbeddedMember.start(
            dataDir,
            advertised,
            "--listen-peer-urls=" + peer,
            "--listen-client-urls=" + endpoint,
            "--balsa-backup-url=" + archive.toUri());
    member.awaitReady(PATIENCE);
    return member;
  }

  private StoreClient client(String user, String password) {
    return StoreClient.builder(List.of(endpoint)).timeout(PATIENCE).user(user, password).build();
  }

  private static String backupError(StoreClient client) {
    return backup(client).getError();
  }

  private static boolean hasArchived(StoreClient client) {
    return backup(client).getArchivedIndex() > 0;
  }

  private static BackupStatus backup(StoreClient client) {
    return client
        .admin()
        .clusterStatus(ClusterStatusRequest.getDefaultInstance())
        .getMembers(0)
        .getDetails()
        .getBackup();
  }

  private static RangeRequest allKeysAt(long revision) {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    return RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).setRevision(revision).build();
  }

  private static List<String> valuesAt(StoreClient client, long revision) {
    return client.kv().range(allKeysAt(revision)).getKvsList().stream()
        .map(kv -> kv.getValue().toStringUtf8())
        .toList();
  }
}
