package io.balsa.kv.testkit.process;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds and runs installed programs. Stateless. */
public final class Programs {
  private Programs() {}

  /** Returns the first program with this name on the PATH. */
  public static Optional<Path> onPath(String name) {
    return Optional.ofNullable(System.getenv("PATH")).flatMap(path -> on(path, name));
  }

  /** @throws HarnessException if no program with this name is on the PATH */
  public static Path requireOnPath(String name) {
    return onPath(name).orElseThrow(() -> new HarnessException(name + " isn't on the PATH"));
  }

  /**
   * Starts a program in the background, and appends its output to the log.
   *
   * @param environment additional environment variables
   */
  public static Process start(Path log, List<String> command, Map<String, String> environment) {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    builder.redirectInput(new File("/dev/null"));
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    return start(builder.redirectErrorStream(true));
  }

  /** @throws HarnessException if the program can't be started */
  public static Process start(ProcessBuilder program) {
    try {
      return program.start();
    } catch (IOException e) {
      throw new HarnessException(
          "can't start " + program.command().get(0) + ": " + e.getMessage(), e);
    }
  }

  /** Like {@link #run(ProcessBuilder, String)}, without input. */
  public static String run(Path program, List<String> arguments) {
    List<String> command = new ArrayList<>(List.of(program.toString()));
    command.addAll(arguments);
    return run(new ProcessBuilder(command), "");
  }

  /**
   * Runs a program to its end and returns its output, including errors.
   *
   * @param input the program's standard input
   * @throws HarnessException with the output if the program fails
   */
  public static String run(ProcessBuilder program, String input) {
    try {
      Process process = program.redirectErrorStream(true).start();
      try (OutputStream in = process.getOutputStream()) {
        in.write(input.getBytes(StandardCharsets.UTF_8));
      }
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (Await.result(process::waitFor) != 0) {
        throw new HarnessException(String.join(" ", program.command()) + ": " + output);
      }
      return output;
    } catch (IOException e) {
      throw new HarnessException("can't run " + program.command().get(0) + ": " + e, e);
    }
  }

  /** Like {@link #onPath}, with the given PATH. Skips empty elements, which a shell reads as the working directory. */
  static Optional<Path> on(String path, String name) {
    return Arrays.stream(path.split(File.pathSeparator))
        .filter(dir -> !dir.isEmpty())
        .map(dir -> Path.of(dir, name))
        .filter(Files::isRegularFile)
        .filter(Files::isExecutable)
        .findFirst();
  }
}
