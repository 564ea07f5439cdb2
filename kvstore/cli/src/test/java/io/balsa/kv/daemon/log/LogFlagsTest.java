package io.balsa.kv.daemon.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flags;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LogFlagsTest {
  @Test
  void logFlagsAreParsedSeparately(@TempDir Path dir) {
    assertThat(log()).isEqualTo(LogSettings.stderr("info"));
    assertThat(log("--log-level=FATAL").level()).isEqualTo("error");
    Path file = dir.resolve("etcd.log");
    LogSettings rotated =
        log(
            "--log-format=json",
            "--log-outputs=stdout," + file,
            "--enable-log-rotation",
            "--log-rotation-config-json={\"maxsize\": 5, \"maxbackups\": 3, \"compress\": true}");
    assertThat(rotated)
        .isEqualTo(
            new LogSettings(
                "info",
                LogSettings.Format.JSON,
                List.of(LogSettings.Stream.STDOUT),
                List.of(file),
                Optional.of(new LogSettings.Rotation(5 << 20, 0, 3, false, true))));
  }

  @Test
  void rotationRefusesPathThatLooksLikePattern(@TempDir Path parent) {
    assertThatThrownBy(
            () -> log("--enable-log-rotation", "--log-outputs=" + parent.resolve("a%d.log")))
        .hasMessageContaining("requires a path without");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--log-level=loud | --log-level must be debug, info, warn or error, not 'loud'",
        "--log-format=xml | --log-format must be console or json, not 'xml'",
        "--log-outputs=/no/such/directory/log | can't write to the file /no/such/directory/log",
        "--log-outputs=default,stdout | default and systemd/journal can't be combined",
        "--enable-log-rotation | requires exactly one file",
      })
  void invalidLogFlagIsRejected(String flag, String message) {
    assertThatThrownBy(() -> log(flag))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message);
  }

  private static LogSettings log(String... args) {
    return LogFlags.parse(Flags.parse(List.of(args), new TreeMap<>()));
  }
}
