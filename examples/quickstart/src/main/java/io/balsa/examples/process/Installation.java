package io.balsa.examples.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** The repository's root, the executable of a member, and additional environment variables for it. Immutable. */
public record Installation(Path root, Path server, Map<String, String> environment) {
  private static final String SERVER_VARIABLE = "BALSA_SERVER";

  public Installation {
    environment = Map.copyOf(environment);
  }

  public Installation(Path root, Path server) {
    this(root, server, Map.of());
  }

  /** Finds the server. {@code BALSA_SERVER} selects another executable, which must accept etcd's flags. */
  public static Installation find() {
    Path root = rootDir();
    Path server =
        Optional.ofNullable(System.getenv(SERVER_VARIABLE))
            .map(Path::of)
            .orElse(root.resolve("kvstore/target/dist/bin/balsa"));
    if (!Files.isExecutable(server)) {
      throw new ExampleException("no server at " + server + ": run ./mvnw package first");
    }
    return new Installation(root, server);
  }

  /** Starts a member with this server, and returns before it is ready. */
  public ProcessRef start(ClusterSpec cluster, MemberSpec member) {
    return ProcessRef.of(Launcher.start(member, cluster.command(server, member), environment));
  }

  /** Returns the administration tool that belongs to the server. */
  public Path tool() {
    return server.resolveSibling("balsactl");
  }

  /** Returns the repository's root, from {@code balsa.home} or by walking up from the working directory. */
  public static Path rootDir() {
    return Optional.ofNullable(System.getProperty("balsa.home"))
        .map(Path::of)
        .orElseGet(Installation::walkUp);
  }

  private static Path walkUp() {
    Path start = Path.of("").toAbsolutePath();
    for (Path dir = start; dir != null; dir = dir.getParent()) {
      if (Files.exists(dir.resolve("kvstore/pom.xml"))) {
        return dir;
      }
    }
    throw new ExampleException(start + " isn't in a Balsa repository");
  }
}
