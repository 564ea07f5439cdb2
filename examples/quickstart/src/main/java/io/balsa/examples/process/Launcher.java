package io.balsa.examples.process;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Starts programs in the background. Their output is appended to their log files. Stateless. */
public final class Launcher {
  private Launcher() {}

  /** Starts a member with additional environment variables, and returns before it is ready. */
  public static Process start(
      MemberSpec member, List<String> command, Map<String, String> environment) {
    try {
      Files.createDirectories(member.dir());
    } catch (IOException e) {
      throw new ExampleException("can't create " + member.dir() + ": " + e, e);
    }
    return start(member.logFile(), command, environment);
  }

  /** Starts any program, with additional environment variables. The directory of the log file must exist. */
  public static Process start(Path log, List<String> command, Map<String, String> environment) {
    try {
      ProcessBuilder builder = new ProcessBuilder(command);
      builder.environment().putAll(environment);
      builder.redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")));
      builder.redirectErrorStream(true);
      builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
      return builder.start();
    } catch (IOException e) {
      throw new ExampleException("can't start " + command.get(0) + ": " + e.getMessage(), e);
    }
  }
}
