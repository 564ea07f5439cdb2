package io.balsa.raft.server;

import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.problem.AdminException;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ParseResult;

/** The command line of {@link RaftAdmin}: {@code java -cp 'lib/*' io.balsa.raft.server.AdminCommand --help}. */
public final class AdminCommand {
  private AdminCommand() {}

  public static void main(String[] args) {
    PrintStream out = System.out;
    System.setOut(System.err); // The application's logger may write to standard output.
    System.exit(parser(out, System.err, AdminCommand::disableLogging).execute(args));
  }

  /** Executes a command line, and returns its exit code. Blocks. */
  public static int run(List<String> args, PrintStream out, PrintStream err) {
    return parser(out, err, () -> {}).execute(args.toArray(String[]::new));
  }

  private static CommandLine parser(PrintStream out, PrintStream err, Runnable disableLogging) {
    CommandLine parser = new CommandLine(new AdminSubcommands(out, disableLogging));
    for (CommandLine command : parser.getSubcommands().values()) {
      command.getCommandSpec().usageMessage().abbreviateSynopsis(true);
    }
    return parser
        .setOut(new PrintWriter(out, true, Charset.defaultCharset()))
        .setErr(new PrintWriter(err, true, Charset.defaultCharset()))
        .setExpandAtFiles(false)
        .setOverwrittenOptionsAllowed(true)
        .setUsageHelpWidth(120)
        .setParameterExceptionHandler((e, args) -> reportUsage(e, e.getCommandLine()))
        .setExecutionExceptionHandler(AdminCommand::reportFailure);
  }

  /** Turns SLF4J off for the whole process. Works only before the first logger is created. */
  private static void disableLogging() {
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "WARN");
  }

  private static int reportFailure(Exception e, CommandLine command, ParseResult parsed)
      throws Exception {
    if (e instanceof IllegalArgumentException || e instanceof InvalidConfigException) {
      return reportUsage(e, command);
    } else if (e instanceof AdminException failure) {
      command
          .getErr()
          .println(
              e.getMessage()
                  + " "
                  + failure.problems().stream()
                      .map(Problem::cause)
                      .distinct()
                      .map(Enum::name)
                      .collect(Collectors.joining(", ", "(", ")")));
      return e instanceof OutcomeUnknownException
          ? AdminSubcommands.OUTCOME_UNKNOWN
          : ExitCode.SOFTWARE;
    } else if (e instanceof IllegalStateException) {
      command.getErr().println(e.getMessage());
      return ExitCode.SOFTWARE;
    }
    throw e;
  }

  private static int reportUsage(Exception e, CommandLine command) {
    command.getErr().println(e.getMessage() + "; see --help");
    return ExitCode.USAGE;
  }
}
