package io.balsa.examples.process;

import java.io.PrintWriter;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Runs the commands of {@code examples/bin}, which all report wrong usage and errors in one line. Stateless. */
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
        .setExecutionExceptionHandler(new ErrorPrinter());
  }

  private static int printWrongUsage(ParameterException wrong, String[] args) {
    CommandLine command = wrong.getCommandLine();
    String name = command.getCommandSpec().qualifiedName();
    command.getErr().println(name + ": " + wrong.getMessage() + "; see " + name + " --help");
    return command.getCommandSpec().exitCodeOnInvalidInput();
  }
}
