package io.balsa.kv.daemon.log;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The settings of the server's log. The level is debug, info, warn or error. Immutable. */
public record LogSettings(
    String level,
    Format format,
    List<Stream> streams,
    List<Path> files,
    Optional<Rotation> rotation) {

  /** The format of a line. */
  public enum Format {
    CONSOLE,
    JSON
  }

  /** An output that isn't a file. */
  public enum Stream {
    STDERR,
    STDOUT,
    /** The systemd journal, which reads the priority of each line from a prefix on stderr. */
    JOURNAL
  }

  /**
   * Limits the log files. For {@code daysMax} and {@code backupsMax}, 0 means no limit.
   *
   * @param localTime whether the names of old files contain the local date instead of that in UTC
   */
  public record Rotation(
      long bytesMax, int daysMax, int backupsMax, boolean localTime, boolean compress) {}

  public static LogSettings stderr(String level) {
    return new LogSettings(
        level, Format.CONSOLE, List.of(Stream.STDERR), List.of(), Optional.empty());
  }
}
