package io.balsa.kv.server.config;

import io.balsa.kv.backup.BackupConfig;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.directory.ArchiveDirectory;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Reads the flags of the continuous archive. Stateless. */
final class BackupFlags {
  private static final String URL = "balsa-backup-url";
  private static final String RETENTION = "balsa-backup-retention";
  private static final String KEY_FILE = "balsa-backup-key-file";
  private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

  private BackupFlags() {}

  static boolean hasArchive(Flags flags) {
    return !flags.isDefault(URL) && !flags.get(URL).equals(BackupConfig.OFF);
  }

  static BackupConfig parse(Flags flags, MemoryPlan memory, Tuning tuning) {
    if (flags.isDefault(URL) && !(flags.isDefault(RETENTION) && flags.isDefault(KEY_FILE))) {
      throw new UsageException("--%s and --%s require --%s".formatted(RETENTION, KEY_FILE, URL));
    }

    Duration retention = retention(flags);
    ArchiverConfig usual = ArchiverConfig.DEFAULT;
    ArchiverConfig archiver =
        new ArchiverConfig(
            usual.uploadInterval(),
            usual.snapshotInterval(),
            usual.snapshotLogBytes(),
            retention,
            memory.archiveBufferBytes());
    Optional<Path> keyFile = flags.given(KEY_FILE).map(Path::of);
    Optional<ObjectStore> store =
        hasArchive(flags) ? Optional.of(ArchiveLocation.store(flags.get(URL))) : Optional.empty();
    return new BackupConfig(
        flags.get(URL),
        store.map(own -> ArchiveLocation.open(tuning.objectStore(flags.get(URL), own), keyFile)),
        tuning.archiver(archiver),
        url ->
            ArchiveLocation.open(
                tuning.objectStore(url, ArchiveLocation.store(url)), Optional.empty()),
        store.orElse(null) instanceof ArchiveDirectory directory
            ? directory::onArchived
            : () -> {});
  }

  /** Refuses a lone {@code m}, because an operator who means months would lose all but the last minutes of the archive. */
  private static Duration retention(Flags flags) {
    String text = flags.get(RETENTION);
    if (!text.matches("0|([0-9.]+h)?([0-9.]+m)?([0-9.]+m?s)?") || text.matches("[0-9.]+m")) {
      throw new UsageException(
          "--%s must be a duration such as 168h for a week, 720h for a month or 0h30m for half an hour, not '%s'"
              .formatted(RETENTION, text));
    }
    Duration retention = flags.duration(RETENTION);
    return retention.toMillis() == 0 ? FOREVER : retention;
  }
}
