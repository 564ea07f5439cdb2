package io.balsa.kv.ctl.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScratchDirectoryTest {
  @TempDir private Path running = Path.of("");
  @TempDir private Path killed = Path.of("");

  @Test
  void nextCommandDeletesWhatAKilledOneHasLeft() throws IOException {
    try (Invocation first = invocation()) {
      Files.writeString(first.scratchDirectory(running).resolve("keys"), "secret");
      // A copy has the same files, but no process that uses them.
      for (Path file : tree(running)) {
        Files.copy(file, killed.resolve(running.relativize(file)));
      }
    }

    try (Invocation next = invocation()) {
      assertThat(next.scratchDirectory(killed)).isEmptyDirectory();
      assertThat(tree(killed)).noneMatch(file -> file.endsWith("keys"));
    }
    assertThat(killed).isEmptyDirectory();
  }

  @Test
  void directoriesOfRunningCommandsAndOfTheUserRemain() throws IOException {
    Path own = Files.createDirectory(running.resolve("balsactl-1"));
    try (Invocation first = invocation()) {
      Path keys = Files.writeString(first.scratchDirectory(running).resolve("keys"), "secret");
      try (Invocation second = invocation()) {
        assertThat(second.scratchDirectory(running)).isEmptyDirectory();
      }
      assertThat(keys).exists();
    }
    assertThat(tree(running)).containsExactly(own);
  }

  private static Invocation invocation() {
    return new Invocation(InputStream.nullInputStream(), Map.of());
  }

  private static List<Path> tree(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.skip(1).toList();
    }
  }
}
