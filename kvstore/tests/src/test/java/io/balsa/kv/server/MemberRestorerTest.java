package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class MemberRestorerTest {
  @TempDir private Path parent;

  /** The restore needs no certificates, because it connects to no other member. */
  @Test
  void memberWithHttpsUrlIsRestored() throws IOException {
    Path snapshot = snapshotOfEtcd();
    String url = "https://127.0.0.1:2380";
    MemberRestorer.Result restored =
        MemberRestorer.restore(
            snapshot,
            new MemberRestorer.Options(
                "n1",
                "n1=" + url,
                "token",
                url,
                Optional.of(parent.resolve("data")),
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.empty(),
                false,
                (bytes, total) -> {}));
    assertThat(restored.dataDir()).isNotEmptyDirectory();
    assertRefusesEtcd(restored.dataDir().resolve("member/wal"));
    assertThat(restored.dataDir().resolve("member/snap")).isEmptyDirectory();
  }

  @Test
  void snapshotWithWrongHashIsRestoredOnRequest() throws IOException {
    Path snapshot = snapshotOfEtcd();
    byte[] damaged = Files.readAllBytes(snapshot);
    damaged[damaged.length - 1] ^= 1;
    Files.write(snapshot, damaged);
    Path target = parent.resolve("data");
    String[] restore = {"snapshot", "restore", snapshot.toString(), "--data-dir=" + target};
    Ctl.expectFailure("its SHA-256 hash doesn't match", restore);

    String[] anyway = Arrays.copyOf(restore, restore.length + 1);
    anyway[restore.length] = "--skip-hash-check";
    assertThat(Ctl.expectSuccess(anyway).err()).contains("warning: not verifying the hash");
    assertThat(target).isNotEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"restore", "snapshot restore"})
  void clockBeforeTheSourceIsRefusedUnlessTheRevisionIsGiven(String command) throws IOException {
    Path snapshot = snapshotOfEtcd();
    Files.setLastModifiedTime(snapshot, FileTime.from(Instant.now().plus(Duration.ofDays(30))));
    Path target = parent.resolve("data");
    String line = "%s %s --data-dir=%s".formatted(command, snapshot, target);

    Ctl.expectFailure("this machine's clock shows", line.split(" "));
    assertThat(target).doesNotExist();
    Ctl.expectSuccess((line + " --bump-revision=1").split(" "));
  }

  /** The directory may be a mount point, or belong to another user. */
  @ParameterizedTest
  @ValueSource(strings = {"wal", "data/member/wal"})
  void existingDirectoryIsFilledInPlace(String wal) throws IOException {
    Path target = parent.resolve("data");
    Path kept = Files.createDirectories(target.resolve("lost+found"));
    Path walDir = parent.resolve(wal);

    Ctl.expectSuccess(
        "snapshot",
        "restore",
        snapshotOfEtcd().toString(),
        "--data-dir=" + target,
        "--wal-dir=" + walDir);

    assertThat(kept).exists();
    assertThat(target.resolve(".restoring")).doesNotExist();
    assertThat(DataDirectory.findLog(Disk.ofSystem(), target))
        .startsWith(walDir)
        .isNotEmptyDirectory();
    assertRefusesEtcd(walDir);
    assertThat(target.resolve("member/snap")).isEmptyDirectory();
  }

  @Test
  void rootGivesTheFilesToTheOwnerOfTheDirectory() throws IOException {
    assumeTrue(Files.getAttribute(parent, "unix:uid").equals(0), "only root can");
    Path home = Files.createDirectory(parent.resolve("home"));
    Files.setAttribute(home, "unix:uid", 4711);
    String[] restore = {
      "restore",
      snapshotOfEtcd().toString(),
      "--data-dir=" + home.resolve("new/data"),
      "--wal-dir=" + home.resolve("new/wal")
    };

    Ctl.expectSuccess(restore);
    Ctl.expectSuccess(restore);

    try (Stream<Path> files = Files.walk(home)) {
      assertThat(files)
          .allSatisfy(file ->
              assertThat(Files.getAttribute(file, "unix:uid")).as("%s", file).isEqualTo(4711));
    }
  }

  private static void assertRefusesEtcd(Path walDir) {
    assertThat(walDir).isDirectoryContaining("glob:**Balsa-holds-the-data.wal");
  }

  private Path snapshotOfEtcd() throws IOException {
    Path snapshot = parent.resolve("snapshot.db");
    Path packed = Path.of("../engine/src/test/resources/etcd/snapshot-3.7.db.gz");
    try (InputStream in = new GZIPInputStream(Files.newInputStream(packed))) {
      Files.copy(in, snapshot);
    }
    return snapshot;
  }
}
