package io.balsa.kv.ctl;

import static io.balsa.kv.server.directory.DataDirectory.filesIn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.embedded.EmbeddedStore;
import io.balsa.kv.model.StartupException;
import io.balsa.raft.file.FileLogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a data directory of an older build is refused, and stays unchanged. */
final class OlderDirectoryTest {
  private static final String ADVICE = "start the cluster with the build that wrote it";

  @TempDir private Path store;
  private Path member;

  @BeforeEach
  void createDirectory() throws IOException {
    member = store.resolve("m0");
    Files.createDirectories(filesIn(member));
    Files.writeString(
        filesIn(member).resolve("identity"), "balsa-data-format=2\ncrc32c=00000000\n");
    FileLogStore.at(filesIn(member).resolve("log"), 1 << 20).close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock", "removed", "damaged"})
  void memberRefusesToStart(String marker) throws IOException {
    Files.writeString(filesIn(member).resolve(marker), "");
    Map<Path, String> before = files();

    assertThatThrownBy(() -> EmbeddedStore.builder().dataDir(store).start().close())
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll("has the data format 2", ADVICE)
        .hasMessageNotContaining("delete");

    assertThat(files()).isEqualTo(before);
  }

  @Test
  void logCommandsRefuseIt() throws IOException {
    Map<Path, String> before = files();

    for (String command : List.of("verify", "dump")) {
      Ctl.expectFailure(ADVICE, "log", command, member.toString());
      Ctl.expectFailure(ADVICE, "log", command, filesIn(member).resolve("log").toString());
    }

    assertThat(files()).isEqualTo(before);
  }

  private Map<Path, String> files() throws IOException {
    Map<Path, String> found = new TreeMap<>();
    try (Stream<Path> files = Files.walk(member)) {
      for (Path file : files.toList()) {
        found.put(file, Files.size(file) + " bytes, " + Files.getLastModifiedTime(file));
      }
    }
    return found;
  }
}
