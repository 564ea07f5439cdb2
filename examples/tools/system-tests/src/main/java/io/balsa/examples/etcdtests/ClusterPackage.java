package io.balsa.examples.etcdtests;

import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A Go package that starts the members of a cluster as processes. etcd's integration tests run members in their own
 * process, through the package {@code framework/integration}. In a copy of etcd's module, this package replaces that
 * one, and the tests remain unmodified.
 */
final class ClusterPackage {
  /** The environment variable with the server's executable. */
  static final String SERVER_VARIABLE = "ETCD_TESTS_SERVER";

  private static final String REPLACED = "tests/framework/integration";
  private static final List<String> REMOVED_SOURCES = List.of("cluster.go", "integration.go");

  private final Map<String, String> sources = new LinkedHashMap<>();

  ClusterPackage() {
    for (String name : List.of("cluster.go", "gate.go", "member.go")) {
      sources.put(name, Trees.resource(ClusterPackage.class, "cluster/" + name));
    }
  }

  /** Returns a directory name that changes with the sources, so that no outdated build is used. */
  String directoryName() {
    return "integration-%08x".formatted(sources.hashCode());
  }

  /**
   * Creates a Go module in {@code target} that uses a copy of etcd's tests with this package.
   *
   * @param tests the directory of etcd's module
   * @param requirements the directory with the {@code go.mod} and {@code go.sum} that list the dependencies
   */
  void install(Path tests, Path requirements, Path target) throws IOException {
    Path unfinished = target.resolveSibling(target.getFileName() + ".new");
    Trees.delete(unfinished);
    for (String part : List.of("framework", "integration", "fixtures", "go.mod")) {
      Trees.copy(tests.resolve(part), unfinished.resolve("tests").resolve(part));
    }
    Path replaced = unfinished.resolve(REPLACED);
    for (String name : REMOVED_SOURCES) {
      Files.delete(replaced.resolve(name));
    }
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Files.writeString(replaced.resolve(source.getKey()), source.getValue());
    }
    Trees.copy(requirements.resolve("go.sum"), unfinished.resolve("go.sum"));
    Files.writeString(
        unfinished.resolve("go.mod"),
        Files.readString(requirements.resolve("go.mod"))
            + "\nreplace %s => ./tests\n".formatted(EtcdModule.TESTS));
    Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
  }
}
