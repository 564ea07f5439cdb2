package io.balsa.examples.etcdtests;

import io.balsa.kv.testkit.command.ProgressLine;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds etcd's tests and command line tools with the Go toolchain. Keeps them in a cache directory of the user, so that
 * only the first run downloads and compiles them.
 */
final class EtcdModule {
  static final String VERSION = "v3.7.4";

  static final String TESTS = "go.etcd.io/etcd/tests/v3";

  private static final String TOOLS = "go.etcd.io/etcd/%s/v3";
  private static final int ERROR_LINES = 10;

  /** Disables Go workspaces. A workspace file or vendoring would select other versions of the dependencies. */
  private static final Map<String, String> ENVIRONMENT = Map.of("GOWORK", "off");

  private final Path go;
  private final Path cache;
  private final Subprocesses subprocesses;
  private final ProgressLine progress;
  private final ClusterPackage clusterPackage = new ClusterPackage();

  EtcdModule(Subprocesses subprocesses, ProgressLine progress) {
    this.subprocesses = subprocesses;
    this.progress = progress;
    go =
        Programs.onPath("go")
            .orElseThrow(() ->
                new HarnessException(
                    "etcd's tests are written in Go, but there is no go on the PATH:"
                        + " install it from https://go.dev/dl"));
    cache = cacheDir(System.getenv()).resolve("balsa/etcd-tests-" + VERSION);
  }

  private static Path cacheDir(Map<String, String> environment) {
    return Optional.ofNullable(environment.get("XDG_CACHE_HOME"))
        .filter(dir -> !dir.isEmpty())
        .map(Path::of)
        .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache"));
  }

  /** Downloads and builds what is missing. Fails with the errors of the toolchain. */
  void build(Collection<Suite> suites) {
    if (!Files.exists(fixtures())) {
      download();
    }
    for (String tool : List.of("etcdctl", "etcdutl")) {
      build(cache, tool(tool), tool, "build", TOOLS.formatted(tool));
    }
    if (suites.stream().anyMatch(Suite::isIntegration) && !Files.exists(integration())) {
      try {
        clusterPackage.install(moduleDir(), cache, integration());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    for (Suite suite : suites) {
      List<String> arguments = new ArrayList<>(List.of("test", "-c"));
      arguments.addAll(suite.buildFlags());
      arguments.add(TESTS + "/" + suite.path());
      build(
          tests(suite).resolveSibling("."),
          tests(suite),
          "the tests in " + suite,
          arguments.toArray(String[]::new));
    }
    progress.erase();
  }

  /** Returns the directory with the certificates of the tests. */
  Path fixtures() {
    return cache.resolve("fixtures");
  }

  Path tool(String name) {
    return cache.resolve(name);
  }

  /** Returns the executable with the tests of a package. */
  Path tests(Suite suite) {
    return (suite.isIntegration() ? integration() : cache).resolve(suite + ".test");
  }

  /** Returns the directory with the sources of an integration test, which reads files relative to it. */
  Path sources(Suite suite) {
    return integration().resolve("tests").resolve(suite.path());
  }

  private Path integration() {
    return cache.resolve(clusterPackage.directoryName());
  }

  /** Returns the program that converts the output of a test executable to the format of {@code go test -json}. */
  Path converter() {
    return Path.of(lastLine(go(cache, "can't find Go's test2json", "tool", "-n", "test2json")));
  }

  private void download() {
    progress.show("downloading " + TESTS + "@" + VERSION);
    try {
      Trees.create(cache);
      Files.writeString(cache.resolve("go.mod"), "module etcdtests\n\ngo 1.27\n");
      List<String> arguments = new ArrayList<>(List.of("get", "-t"));
      Stream.of(Suite.values())
          .map(suite -> TESTS + "/" + suite.path() + "@" + VERSION)
          .forEach(arguments::add);
      go(cache, "can't download etcd's tests", arguments.toArray(String[]::new));
      copyFixtures(moduleDir().resolve("fixtures"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the directory of etcd's module in Go's cache. */
  private Path moduleDir() {
    return Path.of(
        lastLine(
            go(
                cache,
                "can't find etcd's tests",
                "list",
                "-mod=mod",
                "-m",
                "-f",
                "{{.Dir}}",
                TESTS)));
  }

  private void copyFixtures(Path from) throws IOException {
    Path unfinished = cache.resolve("fixtures.new");
    Trees.delete(unfinished);
    Trees.copy(from, unfinished);
    Files.move(unfinished, fixtures(), StandardCopyOption.ATOMIC_MOVE);
  }

  /** Builds an executable unless it exists. An interrupted build leaves no incomplete file under its name. */
  private void build(Path module, Path executable, String description, String... arguments) {
    if (Files.exists(executable)) {
      return;
    }
    progress.show("building " + description);
    Path unfinished = executable.resolveSibling(executable.getFileName() + ".new");
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addAll(command.size() - 1, List.of("-mod=mod", "-o", unfinished.toString()));
    go(module, "can't build " + description, command.toArray(String[]::new));
    Trees.unchecked(() -> Files.move(unfinished, executable, StandardCopyOption.ATOMIC_MOVE));
  }

  /** Runs a command of the toolchain in a module's directory and returns its output. */
  private List<String> go(Path module, String failure, String... arguments) {
    List<String> command = new ArrayList<>(List.of(go.toString()));
    command.addAll(List.of(arguments));
    List<String> output = new ArrayList<>();
    int code =
        subprocesses.run(
            new ProcessBuilder(command).directory(module.toFile()),
            ENVIRONMENT,
            line -> {
              output.add(line);
              if (line.startsWith("go: downloading ")) {
                progress.show(line.substring("go: ".length()));
              }
            });
    if (code != 0) {
      progress.erase();
      throw new HarnessException(
          failure
              + ":\n"
              + output.stream()
                  .skip(Math.max(0, output.size() - ERROR_LINES))
                  .collect(Collectors.joining("\n")));
    }
    return output;
  }

  private static String lastLine(List<String> output) {
    return output.get(output.size() - 1);
  }
}
