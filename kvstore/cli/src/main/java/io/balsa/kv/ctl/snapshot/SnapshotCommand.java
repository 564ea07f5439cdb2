package io.balsa.kv.ctl.snapshot;

import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;

/** {@code balsactl snapshot} saves a cluster's data to a file, and creates a new cluster from a saved file. */
@Command(
    name = "snapshot",
    description = "Saves a cluster's data to a file, and creates a new cluster from a saved file.",
    subcommands = {
      SnapshotSaveCommand.class,
      SnapshotExportCommand.class,
      SnapshotStatusCommand.class,
      SnapshotRestoreCommand.class,
      HelpCommand.class
    })
public final class SnapshotCommand {}
