package io.balsa.kv.ctl.child;

import io.balsa.kv.ctl.output.ByteText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Runs a program as etcdctl does: with the caller's environment, outputs and open files, and with an empty input. The program gets no
 * signal from this process, and outlives it. Stateless.
 */
public final class ChildProgram {
  private static final Path ENVIRONMENT = Path.of("/proc/self/environ");
  private static final Path DESCRIPTORS = Path.of("/dev/fd");

  /** The launcher lists the variables that it changes in this one, and keeps the caller's values under {@link #SAVED}. */
  private static final String CHANGED = "BALSA_CHANGED";

  private static final String SAVED = "BALSA_SAVED_";

  /** The launcher lists the caller's file descriptors in this variable. */
  private static final String INHERITED = "BALSA_DESCRIPTORS";

  private ChildProgram() {}

  /** How a program has ended. The text is that of etcdctl, apart from the name of a signal. */
  public sealed interface Ending {
    /** Returns the exit code with which etcdctl passes this ending on. */
    int exitCode();

    record Exited(int exitCode) implements Ending {
      @Override
      public String toString() {
        return "exit status " + exitCode;
      }
    }

    record Killed(int signal) implements Ending {
      @Override
      public int exitCode() {
        return 255;
      }

      @Override
      public String toString() {
        return "signal: " + signal;
      }
    }
  }

  /** Returns the variables with which {@code balsactl} was called, as {@link ByteText}. The caller may change the map. */
  public static Map<String, String> environment() throws IOException {
    return beforeLauncher(ofProcess());
  }

  /** Undoes the launcher's changes, which would for example turn a {@code balsa} among the programs into another {@code balsactl}. */
  public static Map<String, String> beforeLauncher(Map<String, String> variables) {
    Map<String, String> original = new LinkedHashMap<>(variables);
    for (String name : variables.getOrDefault(CHANGED, "").split("\\s+", -1)) {
      String saved = original.remove(SAVED + name);
      original.compute(name, (_, _) -> saved);
    }
    original.keySet().removeAll(Set.of(CHANGED, INHERITED));
    return original;
  }

  /** Prefers the original bytes, because Java replaces those that aren't valid in the locale's encoding. */
  private static Map<String, String> ofProcess() throws IOException {
    if (!Files.isReadable(ENVIRONMENT)) {
      return System.getenv();
    }
    Map<String, String> variables = new LinkedHashMap<>();
    for (String entry : ByteText.decode(Files.readAllBytes(ENVIRONMENT)).split("\0", -1)) {
      int equals = entry.indexOf('=');
      if (equals > 0) {
        variables.put(entry.substring(0, equals), entry.substring(equals + 1));
      }
    }
    return variables;
  }

  /**
   * Runs a program, and waits for its end, even if the thread is interrupted.
   *
   * @throws IOException if the program can't be started
   */
  public static Ending run(List<String> command, Map<String, String> environment)
      throws IOException {
    List<String> variables =
        environment.entrySet().stream()
            .map(variable -> variable.getKey() + "=" + variable.getValue())
            .toList();
    int status = Posix.await(Posix.spawn(command, variables, ownDescriptors()));
    int signal = status & 0x7f;
    return signal == 0 ? new Ending.Exited((status >> 8) & 0xff) : new Ending.Killed(signal);
  }

  /** Returns the JVM's own files and connections. It doesn't mark them to be closed when a program starts. */
  private static List<Integer> ownDescriptors() throws IOException {
    if (!Files.isDirectory(DESCRIPTORS)) {
      return List.of(); // In a bare chroot, the program inherits them all.
    }
    List<String> inherited =
        List.of(("0 1 2 " + System.getenv().getOrDefault(INHERITED, "")).split(" ", -1));
    List<Path> open;
    try (Stream<Path> listing = Files.list(DESCRIPTORS)) {
      open = listing.toList();
    }
    return open.stream()
        .filter(Files::exists) // The listing's own descriptor is closed by now.
        .map(file -> String.valueOf(file.getFileName()))
        .filter(number -> !inherited.contains(number))
        .map(Integer::valueOf)
        .toList();
  }
}
