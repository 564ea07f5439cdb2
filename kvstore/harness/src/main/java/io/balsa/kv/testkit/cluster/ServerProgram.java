package io.balsa.kv.testkit.cluster;

import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A server that accepts etcd's flags. Immutable.
 *
 * @param command the executable and the arguments that precede the flags
 * @param environment additional environment variables
 */
public record ServerProgram(List<String> command, Map<String, String> environment) {
  public ServerProgram {
    command = List.copyOf(command);
    environment = Map.copyOf(environment);
  }

  /** Returns the server that this repository has built, or the executable in the variable {@code BALSA_SERVER}. */
  public static ServerProgram balsa() {
    Path server =
        Optional.ofNullable(System.getenv("BALSA_SERVER"))
            .map(Path::of)
            .orElseGet(() -> Trees.repository().resolve("kvstore/target/dist/bin/balsa"));
    if (!Files.isExecutable(server)) {
      throw new HarnessException("no server at " + server + ": run ./mvnw package first");
    }
    return new ServerProgram(List.of(server.toString()), Map.of());
  }

  /** Returns the etcd on the PATH. */
  public static ServerProgram etcd() {
    return new ServerProgram(List.of(Programs.requireOnPath("etcd").toString()), Map.of());
  }

  public ServerProgram withEnvironment(Map<String, String> variables) {
    return new ServerProgram(command, variables);
  }

  public Path executable() {
    return Path.of(command.get(0));
  }

  /** Returns the {@code balsactl} that belongs to the server. */
  public Path tool() {
    return executable().resolveSibling("balsactl");
  }
}
