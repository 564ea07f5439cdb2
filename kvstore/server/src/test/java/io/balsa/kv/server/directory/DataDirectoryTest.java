package io.balsa.kv.server.directory;

import static io.balsa.kv.server.directory.DataDirectory.filesIn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.UnsupportedFormatException;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataDirectoryTest {
  private static final MemberIdentity SELF = identity(0xc1L, 0xaL, "n1");

  @TempDir private Path parent;

  @Test
  void newDirectoryGetsIdentity() throws IOException {
    Path dir = parent.resolve("deep/er");
    open(dir, SELF).close();
    assertThat(MemberIdentity.decode(Files.readAllBytes(filesIn(dir).resolve("identity"))))
        .isEqualTo(SELF);
    open(dir, SELF).close();
    assertThat(namesIn(filesIn(dir))).containsExactlyInAnyOrder("identity", "lock");
  }

  @Test
  void newDirectoryIsPrivate() throws IOException {
    Path dir = parent.resolve("new");
    open(dir, SELF).close();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(dir)))
        .isEqualTo("rwx------");
  }

  @Test
  void memberMayChangeItsName() {
    open(parent, SELF).close();
    open(parent, identity(0xc1L, 0xaL, "renamed")).close();
  }

  @Test
  void directoryInUseIsRejectedUntilClosed() {
    DataDirectory first = open(parent, SELF);
    refused(SELF, "in use by another process");
    first.close();
    open(parent, SELF).close();
  }

  @Test
  void directoryOfOtherMemberOrClusterIsRejected() {
    open(parent, SELF).close();
    refused(identity(0xc1L, 0xbL, "n1"), "belongs to another member: n1 (a), not n1 (b)");
    refused(identity(0xc2L, 0xaL, "n1"), "belongs to another cluster: c1");
    open(parent, SELF).close();
  }

  @Test
  void dataWithoutIdentityIsRejectedUnchanged() throws IOException {
    Files.createDirectories(filesIn(parent).resolve("state"));
    refused(SELF, "contains 'state' but no identity file");
    assertThat(namesIn(filesIn(parent))).containsExactly("state");
  }

  @Test
  void directoryOfAFinalizedUpgradeIsRefused() throws IOException {
    try (DataDirectory directory = open(parent, SELF)) {
      directory.versionFile().raise(2);
    }
    unsupported("has store version 2");
  }

  @Test
  void replayOfAnOlderMembershipDoesNotLowerTheVersion() throws IOException {
    try (DataDirectory directory = open(parent, SELF)) {
      directory.versionFile().raise(3);
      directory.versionFile().raise(2);
    }
    unsupported("has store version 3");
  }

  @Test
  void olderLayoutIsNotTakenForAnEmptyDirectory() throws IOException {
    Files.writeString(parent.resolve("identity"), "balsa-data-format=3\n");
    unsupported("has the data format 3");
  }

  @Test
  void olderLayoutWithoutIdentityIsRejected() throws IOException {
    Files.writeString(parent.resolve("log.location"), "id=\npath=log\n");
    refused(SELF, "Correct --data-dir");
  }

  @Test
  void interruptedRestoreIsRejected() throws IOException {
    Files.createDirectory(parent.resolve(".restoring"));
    refused(SELF, "Repeat the restore");
  }

  @Test
  void fileIsRejected() throws IOException {
    Path file = Files.writeString(parent.resolve("file"), "");
    assertThatThrownBy(() -> DataDirectory.requireAccess(file))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("is not a directory");
    assertThatThrownBy(() -> open(file.resolve("below"), SELF))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("can't use the data directory");
  }

  @Test
  void filesOfInterruptedFirstStartAreAccepted() throws IOException {
    Files.writeString(Files.createDirectories(filesIn(parent)).resolve("lock"), "");
    Files.writeString(filesIn(parent).resolve("identity.tmp"), "half");
    open(parent, SELF).close();
    assertThat(namesIn(filesIn(parent))).containsExactlyInAnyOrder("identity", "lock");
  }

  @Test
  void directoryOfRemovedMemberIsRejected() {
    DataDirectory directory = open(parent, SELF);
    assertThat(DataDirectory.findIdentity(parent)).contains(SELF);
    directory.markRemoved();
    directory.close();
    assertThatThrownBy(() -> DataDirectory.findIdentity(parent))
        .isInstanceOf(RemovedException.class)
        .hasMessageContaining("the member has been permanently removed from the cluster");
  }

  @Test
  void damagedIdentityIsRejected() throws IOException {
    open(parent, SELF).close();
    Path file = filesIn(parent).resolve("identity");
    String text = Files.readString(file);
    Files.writeString(file, text.replace("name=n1", "name=n2"));
    refused(SELF, "is damaged");
    Files.writeString(file, "");
    refused(SELF, "isn't a Balsa identity file");
  }

  @Test
  void damagedFormatNumberIsNotTakenForAnotherVersion() throws IOException {
    open(parent, SELF).close();
    Path file = filesIn(parent).resolve("identity");
    Files.writeString(file, Files.readString(file).replace("format=6", "format=7"));

    refused(SELF, "is damaged");
    // The tools that read a damaged member call only this check.
    DataDirectory.requireSupportedFormat(Disk.ofSystem(), parent);
  }

  @Test
  void identityOfANewerFormatIsRefused() throws IOException {
    open(parent, SELF).close();
    Path file = filesIn(parent).resolve("identity");
    String body = Files.readString(file).replace("format=6", "format=7").split("crc32c=", 2)[0];
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    Files.writeString(file, "%scrc32c=%08x\n".formatted(body, crc.getValue()));

    unsupported("has the data format 7");
  }

  @Test
  void walDirMustContainTheLogOfThisMember() throws IOException {
    Path dir = parent.resolve("member");
    Path disk = parent.resolve("disk");
    try (DataDirectory directory =
        DataDirectory.open(Disk.ofSystem(), dir, SELF, Optional.of(disk))) {
      createLog(directory.log());
      directory.recordLogLocation();
    }
    Path unmounted = Files.move(disk, parent.resolve("unmounted"));
    assertWalDirRefused(dir, disk, "If its disk isn't mounted, mount it");
    Path other = parent.resolve("other");
    createLog(other.resolve("log"));
    assertWalDirRefused(dir, other, "contains the Raft log of another member");
    assertWalDirRefused(dir, parent.resolve("empty"), "was last in " + disk);
    DataDirectory.open(Disk.ofSystem(), dir, SELF, Optional.of(unmounted)).close();
    assertThat(DataDirectory.findLog(Disk.ofSystem(), dir)).isEqualTo(disk.resolve("log"));
  }

  @Test
  void copyNeverUsesTheLogOfItsOriginal() throws IOException {
    Path original = parent.resolve("original");
    Path copy = parent.resolve("copy");
    Optional<Path> wal = Optional.of(parent.resolve("disk"));
    try (DataDirectory directory = DataDirectory.open(Disk.ofSystem(), original, SELF, wal)) {
      createLog(directory.log());
      directory.recordLogLocation();
    }
    Files.createDirectories(filesIn(copy));
    for (String name : namesIn(filesIn(original))) {
      Files.copy(filesIn(original).resolve(name), filesIn(copy).resolve(name));
    }

    assertWalDirRefused(copy, wal.get(), "is the Raft log of " + filesIn(original));
    assertThatThrownBy(() -> DataDirectory.requireLog(Disk.ofSystem(), copy, Optional.empty()))
        .hasMessageContaining("is the Raft log of");
    assertThat(DataDirectory.requireLog(Disk.ofSystem(), copy, wal))
        .as("reading on request")
        .startsWith(wal.get());

    // A symbolic link to the original directory, or a rename of it, must not be mistaken for a
    // copy.
    DataDirectory.open(
            Disk.ofSystem(), Files.createSymbolicLink(parent.resolve("link"), original), SELF, wal)
        .close();
    DataDirectory.open(Disk.ofSystem(), Files.move(original, parent.resolve("moved")), SELF, wal)
        .close();
  }

  @Test
  void repairCanContinueAfterFailureBehindTheMoveOfTheLog() throws IOException {
    Path dir = parent.resolve("member");
    Path wal = parent.resolve("disk");
    InvocationHandler failsAfterMove =
        (proxy, method, arguments) -> {
          if (Files.exists(wal.resolve("log.kept-1"))) {
            throw new IOException("power failure");
          }
          return method.invoke(Disk.ofSystem(), arguments);
        };
    Disk disk = Reflection.newProxy(Disk.class, failsAfterMove);
    try (DataDirectory directory = DataDirectory.open(disk, dir, SELF, Optional.of(wal))) {
      createLog(directory.log());
      directory.recordLogLocation();
      assertThatThrownBy(directory::clear).hasMessage("power failure");
    }
    try (DataDirectory directory =
        DataDirectory.open(Disk.ofSystem(), dir, SELF, Optional.of(wal))) {
      directory.clear();
    }
    assertThat(namesIn(wal)).contains("log.kept-1").doesNotContain("log.kept-2");
  }

  /** Opening the log must report the damage, so that the member repairs itself. */
  @Test
  void logWithDamagedIdIsNotTakenForThatOfAnotherMember() throws IOException {
    Path dir = parent.resolve("member");
    Path disk = parent.resolve("disk");
    try (DataDirectory directory =
        DataDirectory.open(Disk.ofSystem(), dir, SELF, Optional.of(disk))) {
      createLog(directory.log());
      directory.recordLogLocation();
    }
    Path store = disk.resolve("log/store");
    Files.writeString(
        store, Files.readString(store).replaceFirst("id \\w+", "id " + "0".repeat(16)));
    try (DataDirectory directory =
        DataDirectory.open(Disk.ofSystem(), dir, SELF, Optional.of(disk))) {
      assertThatThrownBy(() -> createLog(directory.log()))
          .isInstanceOf(DataCorruptionException.class);
    }
  }

  @Test
  void newMemberNeedsEmptyLogDirectory() throws IOException {
    Path disk = parent.resolve("disk");
    Files.createDirectories(disk.resolve("log"));
    Path file = Files.writeString(disk.resolve("log/precious.txt"), "don't touch");
    Path dir = parent.resolve("member");
    assertWalDirRefused(dir, disk, "isn't empty: it contains 'precious.txt'");
    assertThat(dir).doesNotExist();
    Files.delete(file);
    DataDirectory.open(Disk.ofSystem(), dir, SELF, Optional.of(disk)).close();
  }

  @Test
  void newMemberAcceptsWalDirAndOtherFilesInDataDirectory() throws IOException {
    Path disk = Files.createDirectories(parent.resolve("disk/wal"));
    Files.writeString(parent.resolve("state"), "of an installer");
    DataDirectory.open(Disk.ofSystem(), parent, SELF, Optional.of(disk)).close();
    assertThat(namesIn(parent)).containsExactlyInAnyOrder("disk", "member", "state");
  }

  private static DataDirectory open(Path dir, MemberIdentity self) {
    return DataDirectory.open(Disk.ofSystem(), dir, self, Optional.empty());
  }

  private static void createLog(Path dir) {
    FileLogStore.at(dir, 1 << 20).close();
  }

  private static void assertWalDirRefused(Path dir, Path walDir, String message) {
    assertThatThrownBy(() -> DataDirectory.open(Disk.ofSystem(), dir, SELF, Optional.of(walDir)))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(message);
  }

  private static MemberIdentity identity(long cluster, long member, String name) {
    SortedMap<MemberId, List<String>> peers = new TreeMap<>();
    peers.put(new MemberId(member), List.of("http://a:1", "http://b:2"));
    peers.put(new MemberId(0xffL), List.of("http://c:3"));
    return new MemberIdentity(
        cluster, new MemberId(member), name, new BootstrapInfo(BootstrapInfo.Kind.JOINED, peers));
  }

  private void unsupported(String message) {
    assertThatThrownBy(() -> open(parent, SELF))
        .isInstanceOf(UnsupportedFormatException.class)
        .hasMessageContaining(message)
        .message()
        .hasLineCount(1);
  }

  private void refused(MemberIdentity self, String message) {
    assertThatThrownBy(() -> open(parent, self))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(message)
        .message()
        .hasLineCount(1);
  }

  private static List<String> namesIn(Path dir) throws IOException {
    try (Stream<Path> files = Files.list(dir)) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }
}
