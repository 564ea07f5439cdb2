package io.balsa.kv.server.config;

import io.balsa.kv.backup.BackupConfig;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.UsageException;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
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

    Duration retention = flags.duration(RETENTION);
    ArchiverConfig usual = ArchiverConfig.DEFAULT;
    ArchiverConfig archiver =
        new ArchiverConfig(
            usual.uploadInterval(),
            usual.snapshotInterval(),
            usual.snapshotLogBytes(),
            retention.toMillis() == 0 ? FOREVER : retention,
            memory.archiveBufferBytes());
    Optional<Path> keyFile = flags.given(KEY_FILE).map(Path::of);
    Optional<Archive> archive =
        hasArchive(flags)
            ? Optional.of(ArchiveLocation.open(flags.get(URL), keyFile, tuning))
            : Optional.empty();
    return new BackupConfig(
        flags.get(URL),
        archive,
        tuning.archiver(archiver),
        url -> ArchiveLocation.open(url, Optional.empty(), tuning));
  }
}
