package io.balsa.kv.daemon.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.LayoutBase;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.daemon.discovery.DiscoveryFlags;
import io.balsa.kv.daemon.log.LogSettings.Format;
import io.balsa.kv.daemon.log.LogSettings.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;

final class LogSetupTest {
  @TempDir private Path dir;
  private final LoggerContext context = new LoggerContext();
  private final Logger log = context.getLogger(LogSetupTest.class);
  private Path file;

  @BeforeEach
  void createContext() {
    context.setMDCAdapter(new LogbackMDCAdapter());
    context.start();
    file = dir.resolve("etcd.log");
  }

  @AfterEach
  void close() {
    context.stop();
  }

  private void configure(Format format, Optional<Rotation> rotation) {
    LogSetup.configure(
        context, new LogSettings("info", format, List.of(), List.of(file), rotation));
  }

  @ParameterizedTest
  @EnumSource(Format.class)
  void nameInAMessageCannotForgeAnEvent(Format format) throws Exception {
    configure(format, Optional.empty());
    String name = "eve\n2026-03-01 ERROR forged\r\033[2J\u009b" + (char) 0x202e;
    log.warn("user {} is refused", name, new IOException(name));
    context.stop();
    String text = Files.readString(file);
    assertThat(text).contains("eve\\n2026").doesNotContainPattern("[\\p{C}&&[^\\n\\t]]");
    assertThat(text.lines().skip(1)).allMatch(line -> line.startsWith(" "));
  }

  @Test
  void jsonLineHasFieldNamesOfEtcd() throws Exception {
    configure(Format.JSON, Optional.empty());
    log.debug("hidden");
    log.warn("slow \"disk\": {} ms", 7, new IOException("no space"));
    context.stop(); // Waits until the lines are written.
    JsonObject line = JsonParser.parseString(Files.readString(file)).getAsJsonObject();
    assertThat(line.get("level").getAsString()).isEqualTo("warn");
    assertThat(line.get("ts").getAsString())
        .matches("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}Z");
    assertThat(line.get("caller").getAsString()).matches("log/LogSetupTest\\.java:\\d+");
    assertThat(line.get("msg").getAsString()).isEqualTo("slow \"disk\": 7 ms");
    assertThat(line.get("error").getAsString()).isEqualTo("java.io.IOException: no space");
    assertThat(line.get("stacktrace").getAsString()).contains("LogSetupTest");
  }

  /**
   * Bitnami's image deletes the member's data after etcd's error "cluster ID mismatch". But the peer may be the one that is
   * empty, and this member may have the last copy.
   */
  @Test
  void otherClusterIsNotLoggedWithTheErrorOfEtcd() throws Exception {
    configure(Format.JSON, Optional.empty());
    log.warn("refused by the peer: cluster ID mismatch: 1 instead of 2");
    log.warn("refused", new IOException("cluster ID mismatch"));
    context.stop();
    assertThat(Files.readAllLines(file))
        .hasSize(2)
        .noneMatch(line -> line.contains("\"error\":\"cluster ID mismatch\""));
  }

  @Test
  void fullFileIsCompressed() throws Exception {
    configure(Format.CONSOLE, Optional.of(new Rotation(1000, 0, 0, false, true)));
    writeLines(12);
    assertThat(backups())
        .singleElement()
        .asString()
        .matches("etcd-\\d{4}-\\d\\d-\\d\\d\\.0\\.log\\.gz");
    assertThat(file).content().contains("line 11 ");
  }

  @Test
  void oldestFilesBeyondMaxBackupsAreDeleted() throws Exception {
    Path unrelated = Files.createFile(dir.resolve("etcd.notes.log"));
    configure(Format.CONSOLE, Optional.of(new Rotation(1000, 0, 2, false, false)));
    writeLines(45);
    assertThat(backups()).hasSize(2).noneMatch(name -> name.endsWith(".0.log"));
    assertThat(unrelated).exists();
  }

  @Test
  void filesOlderThanMaxAgeAreDeleted() throws Exception {
    LocalDate today = LocalDate.now(ZoneOffset.UTC);
    Path old = Files.createFile(dir.resolve("etcd-" + today.minusDays(9) + ".0.log"));
    Path recent = Files.createFile(dir.resolve("etcd-" + today.minusDays(1) + ".0.log"));
    configure(Format.CONSOLE, Optional.of(new Rotation(1000, 3, 0, false, false)));
    writeLines(12);
    assertThat(old).doesNotExist();
    assertThat(recent).exists();
  }

  /** Writes lines of about 100 bytes, and waits until old files are compressed and deleted. */
  private void writeLines(int count) {
    for (int i = 0; i < count; i++) {
      log.info("line {} {}", i, "x".repeat(45 - Thread.currentThread().getName().length()));
    }
    context.stop();
  }

  private List<String> backups() throws IOException {
    try (Stream<Path> files = Files.list(dir)) {
      return files
          .map(path -> path.getFileName().toString())
          .filter(name -> name.startsWith("etcd-"))
          .toList();
    }
  }

  @Test
  void recentLogKeepsOnlyLatestLinesThatAreSafeToShare() {
    RecentLog recent = RecentLog.attachTo(context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME));
    log.info("oldest");
    for (int i = 0; i < 100; i++) {
      log.info("word ".repeat(1000));
    }
    log.debug("planted");
    context.getLogger("io.netty.Codec").warn("planted");
    context.getLogger(DiscoveryFlags.class).info("planted");
    log.error("newest", new IllegalStateException("planted", new IOException("planted")));

    assertThat(recent.text())
        .hasSizeLessThanOrEqualTo(256 << 10)
        .contains("newest", "java.io.IOException", "WARN Codec")
        .doesNotContain("oldest", "planted");
  }

  @Test
  void journalLinesHavePriority() {
    ILoggingEvent event =
        new LoggingEvent("", context.getLogger("a"), Level.WARN, "x\ny", null, null);
    assertThat(new JournalLayout(new PlainLayout()).doLayout(event)).isEqualTo("<4>x\n<4>y\n");
  }

  private static final class PlainLayout extends LayoutBase<ILoggingEvent> {
    @Override
    public String doLayout(ILoggingEvent event) {
      return event.getFormattedMessage() + "\n";
    }
  }
}
