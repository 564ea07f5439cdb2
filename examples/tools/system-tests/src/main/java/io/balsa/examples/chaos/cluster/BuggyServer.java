package io.balsa.examples.chaos.cluster;

import io.balsa.examples.chaos.bugs.BuggyMain;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The server with planted bugs. Stateless. */
public final class BuggyServer {

  private BuggyServer() {}

  /**
   * Returns a server with a planted bug, such as {@code reply-before-fsync}. The class path
   * begins like that of the regular server, so that the server starts as quickly, from the same class archive.
   */
  public static ServerProgram withBug(String bug, Path runDir) {
    Path jars = Trees.repository().resolve("examples/tools/system-tests/target/dist/lib");
    Path server = Trees.repository().resolve("kvstore/target/dist/lib");
    String script =
        """
        lib=$0
        exec java -Xmx$BALSA_HEAP -XX:+ExitOnOutOfMemoryError -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
          -XX:SharedArchiveFile="$lib/balsa.jsa" -Xlog:cds=off -Xlog:cds+dynamic=off \
          -Djava.library.path="$lib/native" $JAVA_OPTS -cp "$@"
        """;
    String classPath = sortedJars(server, ".jar") + ":" + sortedJars(jars, "-tests");
    String name = bug.toUpperCase(Locale.ROOT).replace('-', '_');
    return new ServerProgram(
        List.of(
            "sh",
            "-c",
            script,
            server.toString(),
            classPath,
            BuggyMain.class.getName(),
            name,
            Trees.repository().toString(),
            runDir.resolve("patched").toString()),
        Map.of());
  }

  private static String sortedJars(Path dir, String part) {
    try (Stream<Path> files = Files.list(dir)) {
      return files
          .filter(file -> String.valueOf(file.getFileName()).contains(part))
          .map(Path::toString)
          .sorted()
          .collect(Collectors.joining(":"));
    } catch (IOException e) {
      throw new HarnessException("can't read " + dir + ": " + e, e);
    }
  }
}
