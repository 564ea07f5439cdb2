package io.balsa.kv.ctl.backup;

import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;

/** {@code balsactl backup}. */
@Command(
    name = "backup",
    description = "Shows, verifies and restores the continuous archive of a cluster.",
    subcommands = {
      BackupStatusCommand.class,
      BackupVerifyCommand.class,
      BackupRestoreCommand.class,
      HelpCommand.class
    })
public final class BackupCommand {}
