package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.gson.JsonObject;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.model.FirstRevision;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code balsactl snapshot export}, and the restore of a data directory. */
@Timeout(180)
@Tag("slow")
final class SnapshotExportTest {
  private static final GroupId GROUP = GroupId.DEFAULT;

  @TempDir private Path dir;

  @Test
  void exportIncludesTheUnconfirmedTailAndChangesNothing() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("lost"), 1)) {
      ClusterMember member = cluster.member(0);
      long revision = write(cluster, "old", "older", "new");
      member.stop();
      // As after a crash: the state wasn't flushed, and the commit hint is behind.
      Trees.delete(member.filesDir().resolve("state"));
      try (LogStore log = FileLogStore.at(member.filesDir().resolve("log"))) {
        RestoredState stored = log.open(GROUP);
        HardState old = stored.hardState();
        EntryId hint = new EntryId(old.term(), stored.lastIndex() - 2);
        HardState behind = new HardState(old.term(), old.votedFor(), EntryId.ZERO, hint);
        log.persist(
            List.of(new PersistBatch(GROUP, 1, Optional.of(behind), Optional.empty(), List.of())));
      }
      Map<Path, String> before = checksums(member.dataDir());

      JsonObject result = Ctl.expectSuccess(export(member, "-w=json")).json();

      assertThat(result.get("revision").getAsLong()).isEqualTo(revision);
      assertThat(result.get("unconfirmedEntries").getAsLong()).isEqualTo(2);
      assertThat(checksums(member.dataDir())).isEqualTo(before);
      assertRestores("new", revision);
    }
  }

  @Test
  void exportInstallsAReceivedSnapshot() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("lost"), 1)) {
      ClusterMember member = cluster.member(0);
      var _ = write(cluster, "old");
      member.stop();
      Trees.copy(member.dataDir(), dir.resolve("behind"));
      member.start();
      long revision = write(cluster, "new");
      var status = member.server().node().status();
      member.stop();
      Path newer = Files.move(member.filesDir().resolve("state"), dir.resolve("newer"));
      Trees.delete(member.dataDir());
      Files.move(dir.resolve("behind"), member.dataDir());
      receiveSnapshot(
          member, newer, new MembershipEntry(status.membershipId(), status.membership()));

      assertThat(Ctl.expectSuccess(export(member)).out())
          .contains("Exported revision " + revision, "to be committed: 0");
      assertRestores("new", revision);
    }
  }

  private static void receiveSnapshot(ClusterMember member, Path source, MembershipEntry members)
      throws IOException {
    try (KvStateMachine state = KvStateMachine.open(source, JvmHeap.stateOfTool());
        Snapshot captured = state.capture();
        SnapshotStore store = FileSnapshotStore.at(member.filesDir().resolve("snapshots"));
        SnapshotStore.Writer writer =
            store.receive(GROUP, new SnapshotMeta(state.lastApplied(), members))) {
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      captured.writeTo(new DataOutputStream(content));
      writer.write(Bytes.wrap(content.toByteArray()));
      writer.commit();
    }
  }

  /** A file backup has read the segment before a write, and the log's marker after it. */
  @Test
  void copyOfARunningMemberBecomesACluster() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("lost"), 1)) {
      ClusterMember member = cluster.member(0);
      Path segment = member.filesDir().resolve("log/0000000000000001.wal");
      long revision = write(cluster, "before");
      byte[] early = Files.readAllBytes(segment);
      var _ = write(cluster, "during");
      Path copy = Path.of(file());
      Trees.copy(member.dataDir(), copy);
      Files.write(copy.resolve(member.dataDir().relativize(segment)), early);
      Map<Path, String> before = checksums(copy);

      assertRestores("before", revision);
      assertThat(checksums(copy)).isEqualTo(before);
    }
  }

  @Test
  void memberWhoseStateVanishesStopsAndIsRestoredFromItsLog() throws IOException {
    try (Cluster cluster = TestClusters.start(dir.resolve("lost"), 1)) {
      ClusterMember member = cluster.member(0);
      long revision = write(cluster, "new");

      Trees.delete(member.filesDir().resolve("state"));
      cluster.await(() -> Files.exists(member.filesDir().resolve("repair")));
      member.stop();

      Ctl.expectFailure("was deleted or moved", export(member));
      Trees.copy(member.dataDir(), Path.of(file()));
      assertRestores("new", revision);
    }
  }

  @Test
  void exportFindsASeparateLog() throws IOException {
    Path wal = dir.resolve("wal");
    try (Cluster cluster = TestClusters.start(dir.resolve("lost"), 1, "--wal-dir=" + wal)) {
      ClusterMember member = cluster.member(0);
      long revision = write(cluster, "new");
      member.stop();
      Ctl.expectSuccess(export(member));

      Path moved = Files.move(wal, dir.resolve("moved"));
      Files.delete(Path.of(file()));
      Ctl.expectFailure("name its location with --wal-dir", export(member));
      assertThat(Ctl.expectSuccess(export(member, "--wal-dir=" + moved)).out())
          .contains("Exported revision " + revision);
    }
  }

  @Test
  void exportRefusesARunningMemberAndAWrongDirectory() {
    try (Cluster cluster = TestClusters.balsaProcess(dir.resolve("running"))) {
      Ctl.expectFailure("is running. Stop it first", export(cluster.member(0)));
    }
    Ctl.expectFailure("contains no member", "snapshot", "export", "--data-dir=" + dir, file());
    assertThat(Path.of(file())).doesNotExist();
    Ctl.expectFailure(
        "choose another name", "snapshot", "export", "--data-dir=" + dir, dir.toString());
  }

  /** Puts the values into one key, one after another, and returns the last revision. */
  private static long write(Cluster cluster, String... values) {
    long revision = 0;
    try (MemberClient client = new MemberClient(cluster, 0)) {
      for (String value : values) {
        revision = client.put("key", value);
      }
    }
    return revision;
  }

  private String file() {
    return dir.resolve("export.db").toString();
  }

  private String[] export(ClusterMember member, String... options) {
    return Stream.concat(
            Stream.of("snapshot", "export", "--data-dir=" + member.dataDir(), file()),
            Stream.of(options))
        .toArray(String[]::new);
  }

  private void assertRestores(String value, long revision) {
    try (Cluster cluster = TestClusters.stopped(dir.resolve("restored"), 1)) {
      Ctl restored =
          Ctl.expectSuccess(
              Stream.concat(
                      Stream.of("snapshot", "restore", file()),
                      cluster.member(0).identityFlags().stream())
                  .toArray(String[]::new));
      assertThat(restored.out()).contains("ends at revision " + revision + ".");
      long restoredMillis = System.currentTimeMillis();
      cluster.startAll();
      try (MemberClient client = new MemberClient(cluster, 0)) {
        assertThat(client.get("key")).isEqualTo(value);
        assertThat(client.put("next", ""))
            .isGreaterThan(FirstRevision.ofNewHistory(revision, restoredMillis));
      }
    }
  }

  private static Map<Path, String> checksums(Path root) throws IOException {
    Map<Path, String> checksums = new TreeMap<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        checksums.put(file, Hashing.crc32c().hashBytes(Files.readAllBytes(file)).toString());
      }
    }
    return checksums;
  }
}
