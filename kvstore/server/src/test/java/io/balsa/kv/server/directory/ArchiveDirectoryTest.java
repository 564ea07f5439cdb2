package io.balsa.kv.server.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ArchiveDirectoryTest {
  @TempDir private Path dir;

  private ArchiveDirectory at(String path) {
    return new ArchiveDirectory(
        dir.resolve(path),
        new ArchiveDirectory.MountTables(dir.resolve("fstab"), dir.resolve("mounts")));
  }

  @Test
  void firstUseCreatesOnlyTheLastDirectory() throws IOException {
    at("archive").put("a/b", Bytes.EMPTY);
    assertThat(dir.resolve("archive/a/b")).exists();
    assertThatThrownBy(() -> at("volume/archive").put("a/b", Bytes.EMPTY))
        .hasMessageContaining("volume is missing");
    assertThat(dir.resolve("volume")).doesNotExist();
  }

  @Test
  void vanishedDirectoryIsLeftToTheOperator() throws IOException {
    ArchiveDirectory archive = at("archive");
    archive.onArchived();
    assertThatThrownBy(() -> archive.put("a", Bytes.EMPTY)).hasMessageContaining("has vanished");
    Files.createDirectory(dir.resolve("archive"));
    archive.put("a", Bytes.EMPTY);
  }

  @Test
  void nothingIsWrittenBelowAMountPointUntilItIsMounted() throws IOException {
    Path point = Files.createDirectory(dir.resolve("my volume")).toRealPath();
    String line = "nas:/backup " + point.toString().replace(" ", "\\040") + " nfs defaults 0 0\n";
    Files.writeString(dir.resolve("fstab"), "# " + dir + "\n/dev/a none swap\n" + line);
    Files.writeString(dir.resolve("mounts"), "/dev/b / ext4 rw 0 0\n");
    for (String path : new String[] {"my volume", "my volume/archive"}) {
      assertThatThrownBy(() -> at(path).put("a", Bytes.EMPTY))
          .hasMessageContaining("isn't mounted");
    }
    assertThat(point).isEmptyDirectory();
    at("elsewhere").put("a", Bytes.EMPTY);

    Files.writeString(dir.resolve("mounts"), line);
    at("my volume/archive").put("a", Bytes.EMPTY);
  }
}
