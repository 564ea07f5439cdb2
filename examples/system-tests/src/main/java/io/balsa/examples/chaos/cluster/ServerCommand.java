package io.balsa.examples.chaos.cluster;

import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.Installation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command that starts a server: the executable and optional arguments, without the server's flags. Immutable. */
public record ServerCommand(List<String> words) {
  private static final String BUGGY_MAIN = "io.balsa.kv.server.BuggyMain";

  public ServerCommand {
    words = List.copyOf(words);
  }

  /** Returns the command for the regular server. */
  public static ServerCommand regular(Installation home) {
    return new ServerCommand(List.of(home.server().toString()));
  }

  /**
   * Returns a server with a planted bug, such as {@code reply-before-fsync}. Needs the tests jars of the store. The class path
   * begins like that of the regular server, so that the server starts as quickly, from the same class archive.
   */
  public static ServerCommand withBug(Installation home, String bug, Path runDir) {
    Path jars = home.root().resolve("examples/system-tests/target/dist/lib");
    Path server = home.root().resolve("kvstore/target/dist/lib");
    String script =
        """
        lib=$0
        exec java -Xmx$BALSA_HEAP -XX:+ExitOnOutOfMemoryError -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
          -XX:SharedArchiveFile="$lib/balsa.jsa" -Xlog:cds=off -Xlog:cds+dynamic=off \
          -Djava.library.path="$lib/native" $JAVA_OPTS -cp "$@"
        """;
    String classPath = sortedJars(server, ".jar") + ":" + sortedJars(jars, "-tests.jar");
    String name = bug.toUpperCase(Locale.ROOT).replace('-', '_');
    return new ServerCommand(
        List.of(
            "sh",
            "-c",
            script,
            server.toString(),
            classPath,
            BUGGY_MAIN,
            name,
            home.root().toString(),
            runDir.resolve("patched").toString()));
  }

  private static String sortedJars(Path dir, String suffix) {
    try (Stream<Path> files = Files.list(dir)) {
      return files
          .map(Path::toString)
          .filter(file -> file.endsWith(suffix))
          .sorted()
          .collect(Collectors.joining(":"));
    } catch (IOException e) {
      throw new ExampleException("can't read " + dir + ": " + e, e);
    }
  }
}
