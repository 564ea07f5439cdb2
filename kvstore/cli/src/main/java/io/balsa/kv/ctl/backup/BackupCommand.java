package io.balsa.kv.ctl.backup;

import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;

/** {@code balsactl backup} groups the commands for a cluster's continuous backup. */
@Command(
    name = "backup",
    description = "Shows, verifies, restores and claims the continuous archive of a cluster.",
    subcommands = {
      BackupStatusCommand.class,
      BackupVerifyCommand.class,
      BackupRestoreCommand.class,
      BackupClaimCommand.class,
      HelpCommand.class
    })
public final class BackupCommand {}
