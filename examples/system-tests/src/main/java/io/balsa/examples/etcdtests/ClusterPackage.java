package io.balsa.examples.etcdtests;

import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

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
      sources.put(name, read("cluster/" + name));
    }
  }

  private static String read(String resource) {
    try (InputStream file =
        Objects.requireNonNull(ClusterPackage.class.getResourceAsStream(resource), resource)) {
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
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
      copy(tests.resolve(part), unfinished.resolve("tests").resolve(part));
    }
    Path replaced = unfinished.resolve(REPLACED);
    for (String name : REMOVED_SOURCES) {
      Files.delete(replaced.resolve(name));
    }
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Files.writeString(replaced.resolve(source.getKey()), source.getValue());
    }
    copy(requirements.resolve("go.sum"), unfinished.resolve("go.sum"));
    Files.writeString(
        unfinished.resolve("go.mod"),
        Files.readString(requirements.resolve("go.mod"))
            + "\nreplace %s => ./tests\n".formatted(EtcdModule.TESTS));
    Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Copies a file or a directory without its permissions, because Go's module cache is read-only. */
  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Path copy = to.resolve(from.relativize(path).toString());
        if (Files.isDirectory(path)) {
          Files.createDirectories(copy);
        } else {
          Files.createDirectories(copy.resolveSibling("."));
          Files.write(copy, Files.readAllBytes(path));
        }
      }
    }
  }
}
