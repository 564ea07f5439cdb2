package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.backup.BackupConfig;
import io.balsa.kv.backup.NewHistory;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.server.config.ArchiveLocation;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.model.EntryId;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Keeps the restore of a data directory from losing writes that the continuous backup has saved. A mixin with the archive's options. */
final class ArchiveComparison {
  @Option(
      names = "--balsa-backup-url",
      paramLabel = "URL|off",
      description =
          "If the source is a data directory: the archive to compare it with, or off to accept the loss"
              + " of later changes (default: the archive that its cluster has written to).")
  private Optional<String> url = Optional.empty();

  @Option(
      names = {"--key-file", "--balsa-backup-key-file"},
      paramLabel = "FILE",
      description = "Key of the archive, if it is encrypted.")
  private Optional<Path> keyFile = Optional.empty();

  boolean hasUrl() {
    return url.isPresent();
  }

  Optional<Path> keyFile() {
    return keyFile;
  }

  /** Throws a {@link CtlException} if the archive has changes after the directory's last entry, or can't be read. Blocks. */
  void requireNoLoss(TimelineRow timeline, EntryId last, Invocation invocation) {
    boolean wasArchiving = TimelineTable.isOpen(timeline) && !timeline.getIsOff();
    String location = url.orElse(wasArchiving ? timeline.getUrl() : "");
    if (location.equals(BackupConfig.OFF)) {
      return;
    }
    Optional<Archive> archive =
        location.isEmpty()
            ? Optional.empty()
            : Optional.of(
                ArchiveLocation.open(location, keyFile.or(() -> invocation.keyFileOf(location))));
    if (archive.isEmpty() && keyFile.isPresent()) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "the directory names no archive: set --balsa-backup-url, or omit --balsa-backup-key-file");
    }
    Optional<String> refusal = NewHistory.refusalOfSurvivor(archive, timeline, last);
    if (refusal.isPresent()) {
      throw new CtlException(
          refusal.get()
              + ". To restore this member's data anyway, set --balsa-backup-url=off. Nothing was changed");
    }
  }
}
