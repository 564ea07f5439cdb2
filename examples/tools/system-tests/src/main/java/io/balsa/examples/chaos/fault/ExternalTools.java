package io.balsa.examples.chaos.fault;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** External programs that some faults need. Stateless. */
final class ExternalTools {
  private static final long TIMEOUT_SECONDS = 10;

  private ExternalTools() {}

  /** Returns the libfaketime library, from the variable LIBFAKETIME or from Debian's location. */
  static Optional<Path> libfaketime() {
    Optional<Path> named = Optional.ofNullable(System.getenv("LIBFAKETIME")).map(Path::of);
    if (named.isPresent()) {
      return named.filter(Files::exists);
    }
    try (Stream<Path> architectures = Files.list(Path.of("/usr/lib"))) {
      return architectures
          .map(dir -> dir.resolve("faketime/libfaketime.so.1"))
          .filter(Files::exists)
          .findFirst();
    } catch (IOException e) {
      return Optional.empty(); // The directory doesn't exist on this system.
    }
  }

  /** Starts a program and discards its output. */
  static Process start(List<String> command) {
    return Programs.start(Path.of("/dev/null"), command, Map.of());
  }

  /** Returns whether the program exited with 0 in time. */
  static boolean succeeds(List<String> command) {
    Process process = start(command);
    return Await.result(() -> process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS))
        && process.exitValue() == 0;
  }
}
