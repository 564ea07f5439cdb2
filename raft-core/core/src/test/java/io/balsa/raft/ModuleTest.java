package io.balsa.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;

/** The use of the module from the module path. */
final class ModuleTest {
  private static final Path CLASSES = locationOf(RaftNode.class);

  @Test
  @Timeout(60)
  void nodeRunsFromModulePath() throws Exception {
    Process process =
        new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--module-path",
                CLASSES + File.pathSeparator + locationOf(Logger.class),
                "--add-modules",
                "io.balsa.raft",
                "--class-path",
                locationOf(ModuleTest.class).toString(),
                "io.balsa.raft.modulepath.SingleNode")
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isZero();
    assertThat(output).isEqualToIgnoringNewLines("io.balsa.raft: hello");
  }

  private static Path locationOf(Class<?> type) {
    try {
      return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IllegalStateException(e);
    }
  }
}
