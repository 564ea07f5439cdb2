package io.balsa.kv.daemon.log;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import io.balsa.kv.daemon.log.LogSettings.Format;
import io.balsa.kv.daemon.log.LogSettings.Rotation;
import io.balsa.kv.daemon.log.LogSettings.Stream;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Parses the flags of the server's log, which is configured before the other flags are validated. */
public final class LogFlags {
  private static final long MEGABYTE = 1L << 20;

  /** The default size at which a log file is rotated, as in etcd. */
  private static final int MEGABYTES_DEFAULT = 100;

  /** The JSON object in {@code --log-rotation-config-json}. */
  private static final class RotationJson {
    int maxsize = MEGABYTES_DEFAULT;
    int maxage;
    int maxbackups;
    boolean localtime;
    boolean compress;
  }

  private LogFlags() {}

  /** @throws UsageException if a flag has an invalid value, or if a log file can't be written */
  public static LogSettings parse(Flags flags) {
    try {
      return read(flags);
    } catch (UsageException e) {
      throw flags.withSource(e);
    }
  }

  private static LogSettings read(Flags flags) {
    List<String> outputs = flags.list("log-outputs").stream().distinct().toList();
    List<Stream> streams = new ArrayList<>();
    List<Path> files = new ArrayList<>();
    for (String output : outputs) {
      switch (output) {
        case "default", "stderr" -> streams.add(Stream.STDERR);
        case "stdout" -> streams.add(Stream.STDOUT);
        case "systemd/journal" -> streams.add(journalOrStderr());
        default -> files.add(writable(output));
      }
    }
    if (outputs.size() > 1
        && (outputs.contains("default") || outputs.contains("systemd/journal"))) {
      throw new UsageException(
          "--log-outputs: default and systemd/journal can't be combined with other outputs");
    }
    return new LogSettings(level(flags), format(flags), streams, files, rotation(flags, files));
  }

  /** Returns the journal if stderr is connected to it, otherwise stderr. Only the journal interprets priorities. */
  private static Stream journalOrStderr() {
    return System.getenv("JOURNAL_STREAM") == null ? Stream.STDERR : Stream.JOURNAL;
  }

  /** Creates the file if it doesn't exist, so that a wrong path is reported at startup. */
  private static Path writable(String output) {
    Path file = Path.of(output);
    try {
      Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND).close();
    } catch (IOException e) {
      throw new UsageException("--log-outputs: can't write to the file " + file + ": " + e);
    }
    return file;
  }

  private static String level(Flags flags) {
    String level = flags.isOn("debug") ? "debug" : flags.get("log-level").toLowerCase(Locale.ROOT);
    return switch (level) {
      case "debug", "info", "warn", "error" -> level;
      case "dpanic", "panic", "fatal" -> "error";
      default ->
          throw new UsageException(
              "--log-level must be debug, info, warn or error, not '" + level + "'");
    };
  }

  private static Format format(Flags flags) {
    boolean isEtcd = "etcd".equals(System.getenv("BALSA_PROGRAM")); // Set by the launcher.
    boolean isJson =
        (isEtcd && flags.given("log-format").isEmpty())
            || flags.oneOf("log-format", "console", "json").equals("json");
    return isJson ? Format.JSON : Format.CONSOLE;
  }

  private static Optional<Rotation> rotation(Flags flags, List<Path> files) {
    if (!flags.isOn("enable-log-rotation")) {
      return Optional.empty();
    }
    if (files.size() != 1) {
      throw new UsageException("--enable-log-rotation requires exactly one file in --log-outputs");
    }
    // Logback reads these characters as parts of its patterns and of regular expressions.
    if (files.get(0).toString().matches(".*[]%(){}+*?^$|\\[].*")) {
      throw new UsageException(
          "--enable-log-rotation requires a path without %()[]{}+*?^$|: change --log-outputs");
    }
    @Nullable RotationJson json;
    try {
      json = new Gson().fromJson(flags.get("log-rotation-config-json"), RotationJson.class);
    } catch (JsonParseException e) {
      throw new UsageException("--log-rotation-config-json isn't valid: " + e.getMessage());
    }
    if (json == null) {
      throw new UsageException("--log-rotation-config-json must be a JSON object");
    }
    if (json.maxsize < 0 || json.maxage < 0 || json.maxbackups < 0) {
      throw new UsageException("--log-rotation-config-json must not contain negative numbers");
    }
    long megabytes = json.maxsize == 0 ? MEGABYTES_DEFAULT : json.maxsize;
    return Optional.of(
        new Rotation(
            megabytes * MEGABYTE, json.maxage, json.maxbackups, json.localtime, json.compress));
  }
}
