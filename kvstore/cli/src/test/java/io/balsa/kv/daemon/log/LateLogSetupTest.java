package io.balsa.kv.daemon.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.daemon.log.LogSettings.Format;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests that log settings apply to existing loggers. Uses a separate process, because the log's configuration is global. */
final class LateLogSetupTest {
  public static void main(String[] args) {
    Logger early = LoggerFactory.getLogger("early");
    LogSetup.use(
        new LogSettings(
            "info", Format.CONSOLE, List.of(), List.of(Path.of(args[0])), Optional.empty()));
    early.debug("hidden");
    early.info("shown");
  }

  @Test
  @Timeout(60)
  void settingsApplyToLoggerThatAlreadyExists(@TempDir Path dir) throws Exception {
    Path log = dir.resolve("member.log");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                LateLogSetupTest.class.getName(),
                log.toString())
            .redirectErrorStream(true)
            .start();
    assertThat(process.getInputStream()).isEmpty();
    assertThat(process.waitFor()).isZero();
    assertThat(log).content().contains("shown").doesNotContain("hidden");
  }
}
