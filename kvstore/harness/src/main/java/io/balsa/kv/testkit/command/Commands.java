package io.balsa.kv.testkit.command;

import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.StatusRuntimeException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.concurrent.CancellationException;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** Runs the commands in {@code examples}, which all report wrong usage and errors in one line. Stateless. */
public final class Commands {
  private Commands() {}

  /** Runs a picocli command, and ends the JVM with its exit code. */
  public static void executeAndExit(Object command, String... args) {
    System.exit(commandLine(command).execute(args));
  }

  /** Runs a picocli command, and returns its exit code. */
  public static int execute(Object command, PrintWriter out, PrintWriter err, String... args) {
    return commandLine(command).setOut(out).setErr(err).execute(args);
  }

  private static CommandLine commandLine(Object command) {
    return new CommandLine(command)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setParameterExceptionHandler(Commands::printWrongUsage)
        .setExecutionExceptionHandler(Commands::printFailure);
  }

  private static int printWrongUsage(ParameterException wrong, String[] args) {
    CommandLine command = wrong.getCommandLine();
    String name = command.getCommandSpec().qualifiedName();
    command.getErr().println(name + ": " + wrong.getMessage() + "; see " + name + " --help");
    return command.getCommandSpec().exitCodeOnInvalidInput();
  }

  /** Prints one line for a failure of a server, a file or another program, which a stack trace wouldn't explain. */
  private static int printFailure(Exception failure, CommandLine command, ParseResult parsed)
      throws Exception {
    if (failure instanceof HarnessException
        || failure instanceof UncheckedIOException
        || failure instanceof StatusRuntimeException) {
      command
          .getErr()
          .println(command.getCommandSpec().root().name() + ": " + failure.getMessage());
    } else if (!(failure instanceof CancellationException)) { // The JVM is already exiting.
      throw failure;
    }
    return CommandLine.ExitCode.SOFTWARE;
  }
}
