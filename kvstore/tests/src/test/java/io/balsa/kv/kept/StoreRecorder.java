package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.server.config.Tuning;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.testkit.process.Await;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Records the files of a store. Its history has two rounds: the first ends in the table files, the second only in the log. */
final class StoreRecorder {
  static final String ARCHIVE_KEY = "0123456789abcdef".repeat(4);

  private final Kept kept;
  private final Path scratch;
  private final Path archive;
  private final Set<KvCommand.BodyCase> replayed = EnumSet.of(KvCommand.BodyCase.BODY_NOT_SET);

  private StoreRecorder(Kept kept, Path scratch) {
    this.kept = kept;
    this.scratch = scratch;
    this.archive = scratch.resolve("archive");
  }

  static void record(Kept kept, Path scratch) throws Exception {
    StoreRecorder recorder = new StoreRecorder(kept, scratch);
    recorder.recordMember();
    recorder.recordStandby();
    recorder.recordPlainArchive();
    assertThat(recorder.replayed)
        .as("the kinds of commands in the logs. Add a new kind to CommandRound")
        .containsAll(EnumSet.allOf(KvCommand.BodyCase.class));
  }

  private void recordMember() throws Exception {
    Path dir = scratch.resolve("member");
    try (StoreMember member = new StoreMember(dir)) {
      changeMembers(member.client);
      addRoot(member);
      new CommandRound(member, 1).run();
      member.server.node().takeSnapshot().join();
    }
    Path key = Files.writeString(scratch.resolve("key"), ARCHIVE_KEY);
    try (StoreMember member =
        new StoreMember(
            dir,
            archivingTo(archive),
            "--balsa-backup-url=file:///archive",
            "--balsa-backup-key-file=" + key)) {
      Await.until("a snapshot", StoreMember.PATIENCE, () -> backup(member).getArchivedIndex() > 0);
      member.commit(
          "timeline_start { id: '%s' cluster_id: %s is_archived: true }"
              .formatted(
                  backup(member).getTimeline(),
                  Long.toUnsignedString(member.client.status().getHeader().getClusterId())));
      member.commit("alarm { action: DEACTIVATE memberID: 1 alarm: NOSPACE } " + member.asRoot());
      member.commit("auth_disable {} " + member.asRoot());
      // This command's result depends on the lock claims that the first round has left in the table
      // files.
      member.commit("txn {} ticket_claim { key: '1/lock' lease: 11 id: 1 action: WITHDRAW }");
      new CommandRound(member, 2).run();
      keep("member", member, dir);
      saveSnapshots(member);
    }
    kept.zip("archive", archive);
  }

  /** Keeps the real location out of the files. */
  private static Tuning archivingTo(Path archive) {
    return new Tuning() {
      @Override
      public ObjectStore objectStore(String url, ObjectStore store) {
        return ObjectStore.directory(archive);
      }
    };
  }

  /** Records the archive, without a key, of a cluster that was restored from the saved snapshot. */
  private void recordPlainArchive() throws IOException {
    Path dir = scratch.resolve("restored");
    Path plain = scratch.resolve("plain-archive");
    Ctl.expectSuccess(
        "snapshot",
        "restore",
        "--bump-revision=0",
        "--data-dir=" + dir,
        scratch + "/snapshots/etcd");
    try (StoreMember member =
        new StoreMember(dir, archivingTo(plain), "--balsa-backup-url=file:///archive")) {
      Await.until("a snapshot", StoreMember.PATIENCE, () -> backup(member).getArchivedIndex() > 0);
    }
    kept.zip("plain-archive", plain);
  }

  private static BackupStatus backup(StoreMember member) {
    var status = member.client.admin().clusterStatus(ClusterStatusRequest.getDefaultInstance());
    return status.getMembersList().stream()
        .filter(MemberStatus::hasDetails)
        .findAny()
        .orElseThrow()
        .getDetails()
        .getBackup();
  }

  /** Leaves a removed member, and a learner that never starts. */
  private static void changeMembers(StoreClient client) {
    var learner =
        MemberAddRequest.newBuilder().addPeerURLs("http://localhost:9").setIsLearner(true).build();
    long removed = client.cluster().memberAdd(learner).getMember().getID();
    var _ = client.cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(removed).build());
    var unusedToo = client.cluster().memberAdd(learner);
  }

  private static void addRoot(StoreMember member) {
    String hash = BCrypt.withDefaults().hashToString(4, StoreMember.PASSWORD.toCharArray());
    member.commit(
        """
        user_add { name: 'root' hashedPassword: '%s' }
        user_grant_role { user: 'root' role: 'root' }
        """
            .formatted(hash));
  }

  private void saveSnapshots(StoreMember member) throws IOException {
    Path snapshots = Files.createDirectory(scratch.resolve("snapshots"));

    Ctl.expectSuccess(
        "snapshot",
        "save",
        "--endpoints=" + member.endpoint,
        "--user=root:" + StoreMember.PASSWORD,
        snapshots.resolve("etcd").toString());
    kept.zip("snapshots", snapshots);
  }

  /**
   * Records a standby's directory with one revision split in two: its first event is in RocksDB's table files, and the rest only
   * in the log.
   */
  private void recordStandby() throws Exception {
    Path dir = scratch.resolve("standby");
    Ctl.expectSuccess(
        "snapshot", "restore", "--standby", "--data-dir=" + dir, scratch + "/snapshots/etcd");
    try (StoreMember standby = new StoreMember(dir)) {
      String changes =
          """
          followed_changes { position { cluster_id: 5 } %1$s { revision: %2$d offset: %3$d events { \
            kv { key: 'followed/%3$d' value: 'first' create_revision: %2$d mod_revision: %2$d version: 1 } } } } %4$s
          """;
      long next = standby.client.status().getHeader().getRevision() + 1;
      standby.commit(changes.formatted("staged", next, 0, standby.asRoot()));
      standby.server.node().takeSnapshot().join();
      standby.commit(changes.formatted("revisions", next, 1, standby.asRoot()));
      keep("standby", standby, dir);
    }
  }

  private void keep(String name, StoreMember running, Path dir) throws Exception {
    kept.write(name, StoreContent.of(running));
    // Repeat the copy until the log hasn't changed during it. Copying isn't atomic, and even an
    // idle member writes its commit hint.
    Path mark = DataDirectory.findLog(Disk.ofSystem(), dir).resolve("tail");
    byte[] before;
    do {
      before = Files.readAllBytes(mark);
      kept.zip(name, dir);
    } while (!Arrays.equals(before, Files.readAllBytes(mark)));
    try (StoreMember restarted = new StoreMember(copy(name))) {
      // Record the content after a restart, because the running leader doesn't know the lease
      // deadlines that it hasn't proposed itself.
      List<String> content = StoreContent.of(restarted);
      kept.assertObserved(name, content, "deadline");
      kept.write(name, content);
    }
    LogTail tail = LogTail.replay(copy(name));
    kept.write(name + "-hash", tail.describe());
    replayed.addAll(tail.kinds());
  }

  private Path copy(String name) throws IOException {
    return kept.unzip(name, Files.createTempDirectory(scratch, "copy"));
  }
}
