package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import io.balsa.kv.daemon.log.LogSettings.Rotation;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/**
 * Renames a full log file, for example to {@code etcd-2026-01-31T08-30-00.000.log}, compresses it, and deletes old files.
 * The file names and limits are those of etcd. Logback's own policies don't support them.
 *
 * <p>Only the renaming runs on the logging thread, because compressing a file takes seconds.
 */
final class BackupPolicy extends RollingPolicyBase {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);

  private static final String COMPRESSED = ".gz";
  private static final long STOP_SECONDS_MAX = 30;

  private final Path file;
  private final Rotation rotation;

  /** Completes when all files that have been renamed so far are compressed. */
  private volatile CompletableFuture<Void> cleanUp = CompletableFuture.completedFuture(null);

  BackupPolicy(Path file, Rotation rotation) {
    this.file = file.toAbsolutePath();
    this.rotation = rotation;
  }

  @Override
  public void rollover() throws RolloverFailure {
    Instant now = Instant.now();
    ZoneId zone = rotation.localTime() ? ZoneId.systemDefault() : ZoneOffset.UTC;
    Path backup = file.resolveSibling(prefix() + TIME.withZone(zone).format(now) + suffix());
    try {
      Files.move(file, backup);
    } catch (IOException e) {
      throw new RolloverFailure("can't rotate the log file " + file, e);
    }
    cleanUp = cleanUp.thenRunAsync(() -> cleanUp(now), getContext().getExecutorService());
  }

  private void cleanUp(Instant now) {
    try {
      try {
        if (rotation.compress()) {
          compressAll();
        }
      } finally {
        deleteOld(now);
      }
    } catch (IOException | RuntimeException e) { // An exception would prevent all later runs.
      ((LoggerContext) getContext())
          .getLogger(BackupPolicy.class)
          .warn(
              "can't clean up the old files of the log {}; retrying at the next rotation", file, e);
    }
  }

  /** Also compresses files that an earlier process has left uncompressed because it ended too early. */
  private void compressAll() throws IOException {
    for (Path backup : backups()) {
      if (!backup.toString().endsWith(COMPRESSED)) {
        compress(backup);
      }
    }
  }

  private static void compress(Path backup) throws IOException {
    Path compressed = backup.resolveSibling(backup.getFileName() + COMPRESSED);
    try (InputStream from = Files.newInputStream(backup);
        OutputStream to = new GZIPOutputStream(Files.newOutputStream(compressed))) {
      from.transferTo(to);
    } catch (IOException e) {
      Files.deleteIfExists(compressed);
      throw e;
    }
    Files.delete(backup);
  }

  private void deleteOld(Instant now) throws IOException {
    List<Path> backups = backups();
    for (int i = 0; i < backups.size(); i++) {
      Instant written = Files.getLastModifiedTime(backups.get(i)).toInstant();
      boolean isTooMany = rotation.backupsMax() > 0 && i >= rotation.backupsMax();
      boolean isTooOld =
          rotation.daysMax() > 0
              && written.isBefore(now.minus(Duration.ofDays(rotation.daysMax())));
      if (isTooMany || isTooOld) {
        Files.delete(backups.get(i));
      }
    }
  }

  /** Returns the renamed files, latest first. */
  private List<Path> backups() throws IOException {
    try (Stream<Path> siblings = Files.list(file.getParent())) {
      return siblings
          .filter(path -> isBackup(path.getFileName().toString()))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }

  private boolean isBackup(String name) {
    String time = "\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}";
    String rest = name.startsWith(prefix()) ? name.substring(prefix().length()) : "";
    return rest.replaceFirst("\\" + COMPRESSED + "$", "")
            .replaceFirst("^" + time, "")
            .equals(suffix())
        && !rest.equals(suffix());
  }

  /** Returns the prefix that the names of the renamed files share, for example {@code etcd-}. */
  private String prefix() {
    String name = String.valueOf(file.getFileName());
    return name.substring(0, name.length() - suffix().length()) + "-";
  }

  private String suffix() {
    String name = String.valueOf(file.getFileName());
    int dot = name.lastIndexOf('.');
    return dot < 0 ? "" : name.substring(dot);
  }

  @Override
  public String getActiveFileName() {
    return file.toString();
  }

  /** Waits until the renamed files are compressed. */
  @Override
  public void stop() {
    super.stop();
    try {
      cleanUp.get(STOP_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      addWarn("the old files of the log " + file + " aren't completely compressed", e);
    }
  }
}
