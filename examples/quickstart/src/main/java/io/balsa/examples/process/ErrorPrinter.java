package io.balsa.examples.process;

import io.grpc.StatusRuntimeException;
import java.io.UncheckedIOException;
import java.util.concurrent.CancellationException;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.ParseResult;

/**
 * Prints one line if a command fails because of a server, a file or another program. A stack trace of this program
 * wouldn't explain such a failure.
 */
public final class ErrorPrinter implements IExecutionExceptionHandler {
  @Override
  public int handleExecutionException(Exception failure, CommandLine command, ParseResult parsed)
      throws Exception {
    if (failure instanceof CancellationException) {
      return CommandLine.ExitCode.SOFTWARE; // The JVM is already exiting.
    }
    if (failure instanceof ExampleException
        || failure instanceof UncheckedIOException
        || failure instanceof StatusRuntimeException) {
      String program = command.getCommandSpec().root().name();
      command.getErr().println(program + ": " + failure.getMessage());
      return CommandLine.ExitCode.SOFTWARE;
    }
    throw failure;
  }
}
