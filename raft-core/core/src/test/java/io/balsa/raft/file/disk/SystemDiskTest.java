package io.balsa.raft.file.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SystemDiskTest {
  private final Disk disk = Disk.ofSystem();

  @TempDir Path directory;

  @Test
  void lockIsHeldUntilClosed() throws Exception {
    Path file = directory.resolve("lock");
    Closeable first = disk.lock(file).orElseThrow();
    assertThat(disk.lock(file)).isEmpty();
    assertThat(disk.lock(directory.resolve("../" + directory.getFileName() + "/lock"))).isEmpty();
    first.close();
    Optional<Closeable> second = disk.lock(file);
    assertThat(second).isPresent();
    second.get().close();
  }

  /** On POSIX, closing any descriptor of a file releases all locks that the process holds on it (trap D9). */
  @Test
  void failedLockAttemptKeepsExistingLock() throws Exception {
    Path locks = Path.of("/proc/locks");
    assumeTrue(Files.isReadable(locks), "needs Linux's /proc/locks");
    Path file = directory.resolve("lock");
    try (Closeable held = disk.lock(file).orElseThrow()) {
      assertThat(held).isNotNull();
      String inode = ":" + Files.getAttribute(file, "unix:ino") + " ";
      assertThat(Files.readString(locks)).contains(inode);
      assertThat(disk.lock(file)).isEmpty();
      assertThat(Files.readString(locks)).contains(inode);
    }
  }

  /** A node that mistakes an unreadable disk for an empty one starts over and forgets its votes. */
  @Test
  void inaccessibleFileIsNotReportedMissing() throws IOException {
    Path loop = directory.resolve("loop");
    Files.createSymbolicLink(loop, loop);
    assertThatThrownBy(() -> disk.exists(loop))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(loop.toString());
    assertThat(disk.exists(directory)).isTrue();
    assertThat(disk.exists(directory.resolve("missing"))).isFalse();
  }

  @Test
  void replaceOverwritesWholeFile() throws IOException {
    disk.replace(directory, "note", "something long".getBytes(StandardCharsets.UTF_8));
    disk.replace(directory, "note", "short".getBytes(StandardCharsets.UTF_8));
    assertThat(disk.read(directory.resolve("note"))).asString().isEqualTo("short");
    assertThat(disk.list(directory)).containsExactly("note");
  }

  @Test
  void deleteAllDoesNotFollowLinks() throws IOException {
    disk.replace(directory, "kept", new byte[1]);
    Path deep = directory.resolve("a/b/c");
    disk.createDirectories(deep);
    disk.replace(deep, "file", new byte[1]);
    Files.createSymbolicLink(deep.resolve("link"), directory);
    disk.deleteAll(directory.resolve("a"));
    disk.deleteAll(directory.resolve("a"));
    assertThat(disk.list(directory)).containsExactly("kept");
  }

  @Test
  void createDirectoriesCreatesParents() throws IOException {
    Path deep = directory.resolve("a/b/c");
    disk.createDirectories(deep);
    disk.createDirectories(deep);
    assertThat(deep).isDirectory();
    assertThat(disk.list(directory.resolve("a"))).containsExactly("b");
  }
}
