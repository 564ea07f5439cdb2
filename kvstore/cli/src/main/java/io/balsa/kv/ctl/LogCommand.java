package io.balsa.kv.ctl;

import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;

/** {@code balsactl log} inspects the Raft log of a stopped member. */
@Command(
    name = "log",
    description = "Inspects the Raft log of a stopped member.",
    subcommands = {LogVerifyCommand.class, LogDumpCommand.class, HelpCommand.class},
    footer = {"", "DIR is the data directory of a member or the log directory in it."})
final class LogCommand {}
