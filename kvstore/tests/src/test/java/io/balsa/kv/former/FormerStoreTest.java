package io.balsa.kv.former;

import static io.balsa.kv.server.directory.DataDirectory.filesIn;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.embedded.EmbeddedMember;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.UnsupportedFormatException.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that each entrance of the store refuses the data of another version, and leaves it unchanged. */
final class FormerStoreTest {
  private static final String WAY_ACROSS = "'etcdctl snapshot save FILE'";
  private static final String OLDER_LOG =
      "has format 8, written by an older version of Balsa; this version reads only format 9";
  private static final String OLDER_ARCHIVE =
      "has file format 1, written by an older version of Balsa; this version reads only file format 2";

  @TempDir private Path dir;

  @ParameterizedTest
  @ValueSource(strings = {"--name=n1", "--force-new-cluster", "--balsa-self-repair=false"})
  void memberRefusesToStart(String flag) throws IOException {
    Path member = Samples.unzip("member", dir);
    Samples.assertRefused(dir, Origin.OLDER, () -> start(member, flag), OLDER_LOG, WAY_ACROSS);
  }

  @Test
  void recordedDamageStartsNoRepair() throws IOException {
    Path member = Samples.unzip("member", dir);
    new DirectoryRepair(Disk.ofSystem(), filesIn(member)).recordDamage("a bad block");
    Samples.assertRefused(dir, Origin.OLDER, () -> start(member, "--name=n1"), OLDER_LOG);
  }

  @Test
  void snapshotsShowTheVersionOfADirectoryWithoutItsLog() throws IOException {
    Path member = Samples.unzip("member", dir);
    Trees.delete(filesIn(member).resolve("log"));
    Samples.assertRefused(
        dir, Origin.OLDER, () -> start(member, "--name=n1"), "has format 5", WAY_ACROSS);
  }

  @Test
  void logInAnotherDirectoryIsChecked() throws IOException {
    Path member = Samples.unzip("member", dir);
    Path wal = Files.createDirectory(dir.resolve("wal"));
    Files.move(filesIn(member).resolve("log"), wal.resolve("log"));
    Trees.delete(filesIn(member).resolve("snapshots")); // as after a restore
    Samples.assertRefused(dir, Origin.OLDER, () -> start(member, "--wal-dir=" + wal), OLDER_LOG);
    assertCommandRefuses(
        OLDER_LOG, "snapshot", "restore", member + "", "--source-wal-dir=" + wal, target());
    assertCommandRefuses(OLDER_LOG, "log", "verify", wal.resolve("log").toString());
  }

  @Test
  void newerLogIsRefused() throws IOException {
    Path member = Samples.unzip("member", dir);
    Samples.stamp(filesIn(member).resolve("log"), 10);
    Samples.assertRefused(
        dir,
        Origin.NEWER,
        () -> start(member, "--name=n1"),
        "has format 10",
        "Use the version that wrote it");
  }

  @Test
  void commandsRefuseTheDirectory() throws IOException {
    String member = Samples.unzip("member", dir).toString();
    assertCommandRefuses(OLDER_LOG, "log", "verify", member);
    assertCommandRefuses(OLDER_LOG, "log", "dump", member);
    assertCommandRefuses(OLDER_LOG, "snapshot", "restore", member, target());
    assertCommandRefuses(
        OLDER_LOG, "snapshot", "export", "--data-dir=" + member, dir.resolve("new.db").toString());
  }

  @Test
  void commandsRefuseTheSavedSnapshot() throws IOException {
    Path saved = Samples.unzip("saved", dir).resolve("balsactl.db");
    String formats =
        "has the format 'balsa', written by an older version of Balsa; this version reads only the format 'etcd'";
    Samples.assertRefused(dir, Origin.OLDER, () -> EtcdSnapshot.open(saved).close(), formats);
    assertCommandRefuses(formats, "snapshot", "status", saved.toString());
    assertCommandRefuses(formats, "snapshot", "restore", saved.toString(), target());
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup status", "backup restore --dry-run", "audit"})
  void commandRefusesTheArchive(String command) throws IOException {
    String from = "--from=" + Samples.unzip("archive", dir).toUri();
    assertCommandRefuses(
        OLDER_ARCHIVE,
        Stream.concat(Stream.of(command.split(" ")), Stream.of(from)).toArray(String[]::new));
  }

  @Test
  void restoreRefusesTheEncryptedArchive() throws IOException {
    String from = "--from=" + Samples.unzip("archive-encrypted", dir).toUri();
    Path key = Files.writeString(dir.resolve("key"), "0".repeat(63) + "7");
    assertCommandRefuses(OLDER_ARCHIVE, "backup", "restore", from, "--key-file=" + key, target());
  }

  @Test
  void verificationNamesTheVersion() throws IOException {
    Ctl result = Ctl.run("backup", "verify", "--from=" + Samples.unzip("archive", dir).toUri());
    assertThat(result.exitCode()).isOne();
    assertThat(result.out() + result.err())
        .contains(OLDER_ARCHIVE, WAY_ACROSS)
        .doesNotContain("damaged");
  }

  private void assertCommandRefuses(String formats, String... command) throws IOException {
    Map<Path, ByteBuffer> before = Samples.content(dir);
    Ctl result = Ctl.run(command);
    assertThat(result.exitCode()).isOne();
    assertThat(result.err()).contains(formats, WAY_ACROSS).doesNotContain("damaged");
    assertThat(Samples.content(dir)).isEqualTo(before);
  }

  private String target() {
    return "--data-dir=" + dir.resolve("new");
  }

  private static void start(Path member, String flag) {
    EmbeddedMember.start(
            "--name=n1",
            "--data-dir=" + member,
            "--listen-client-urls=http://" + FreePorts.HOST + ":" + FreePorts.take(),
            "--listen-peer-urls=http://" + FreePorts.HOST + ":" + FreePorts.take(),
            "--initial-cluster-state=existing",
            flag)
        .close();
  }
}
