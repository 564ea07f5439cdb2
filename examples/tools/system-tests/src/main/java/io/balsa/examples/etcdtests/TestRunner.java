package io.balsa.examples.etcdtests;

import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs tests of etcd against a server, each top-level test in a process of its own, so that a test that panics or hangs
 * doesn't affect others. The tests use fixed ports, so they run one after the other.
 */
final class TestRunner implements AutoCloseable {
  private static final int FIRST_PORT = 20_000;
  private static final int LAST_PORT = 20_039;
  private static final Duration PORT_TIMEOUT = Duration.ofMinutes(3);
  private static final String TEST_TIMEOUT = "5m";

  private final EtcdModule module;
  private final Path converter;
  private final Subprocesses subprocesses;
  private final Consumer<String> output;

  /** Contains the servers' data, and the directory layout that the tests expect. */
  private final Path dir;

  /**
   * Prepares a directory for the tests.
   *
   * @param server the executable to test, which must accept etcd's flags
   * @param output receives the output of the tests, line by line
   */
  TestRunner(EtcdModule module, Path server, Subprocesses subprocesses, Consumer<String> output) {
    this.module = module;
    this.subprocesses = subprocesses;
    this.output = output;
    converter = module.converter();
    dir = Trees.temporary("etcd-tests-");
    try {
      Path bin = Trees.create(dir.resolve("bin"));
      for (String tool : List.of("etcdctl", "etcdutl")) {
        Files.createSymbolicLink(bin.resolve(tool), module.tool(tool));
      }
      Files.writeString(bin.resolve("etcd"), serverScript(server, System.getenv()));
      Files.setPosixFilePermissions(
          bin.resolve("etcd"), PosixFilePermissions.fromString("rwxr-xr-x"));
      Files.createSymbolicLink(dir.resolve("fixtures"), module.fixtures());
      Trees.create(dir.resolve("tmp"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns a script that starts the server. The tests remove most variables from its environment, read its log as JSON,
   * which is etcd's default, and disarm the NOSPACE alarm themselves.
   */
  static String serverScript(Path server, Map<String, String> environment) {
    Map<String, String> variables = new TreeMap<>(environment);
    variables.keySet().retainAll(List.of("JAVA_HOME", "JAVA_OPTS", "BALSA_HEAP"));
    variables.putIfAbsent("JAVA_HOME", System.getProperty("java.home"));
    variables.put("ETCD_LOG_FORMAT", "json");
    variables.put("ETCD_BALSA_MANUAL_NOSPACE_DISARM", "true");
    return variables.entrySet().stream()
        .map(variable -> "export " + variable.getKey() + "=" + quote(variable.getValue()) + "\n")
        .collect(
            Collectors.joining(
                "", "#!/bin/sh\n", "exec " + quote(server.toString()) + " \"$@\"\n"));
  }

  private static String quote(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }

  /** Returns the names of all top-level tests, in the order of their source files. */
  List<String> list(Suite suite) {
    List<String> names = new ArrayList<>();
    run(suite, List.of(module.tests(suite).toString(), "-test.list=."), names::add);
    return names.stream().filter(name -> name.matches("Test\\w*")).toList();
  }

  /**
   * Runs a top-level test and returns the results of its subtests.
   *
   * @param pattern selects subtests
   * @param excluded subtests that don't run
   */
  List<TestResult> run(Suite suite, String test, TestPattern pattern, List<TestResult> excluded) {
    awaitFreePorts();
    Trees.deleteContents(dir.resolve("tmp"));
    List<String> command =
        new ArrayList<>(
            List.of(
                converter.toString(),
                "-t",
                "-p",
                suite.toString(),
                module.tests(suite).toString(),
                "-test.v=test2json",
                "-test.timeout=" + TEST_TIMEOUT,
                "-test.run=" + pattern.within(test)));
    if (!suite.isIntegration()) {
      command.add("-bin-dir=" + dir.resolve("bin"));
    }
    if (!excluded.isEmpty()) {
      command.add(
          "-test.skip="
              + excluded.stream()
                  .map(entry -> TestPattern.exactly(entry.test()))
                  .collect(Collectors.joining("|")));
    }
    ResultCollector results = new ResultCollector(suite.toString());
    run(
        suite,
        command,
        line ->
            TestEvent.parse(line)
                .ifPresent(event -> {
                  results.accept(event);
                  event.output().lines().forEach(output);
                }));
    stopRemainingServers();
    return results.results();
  }

  private void run(Suite suite, List<String> command, Consumer<String> line) {
    Path workingDir = module.sources(suite);
    if (!suite.isIntegration()) {
      // Use an empty working directory, because servers without --data-dir leave their data there.
      workingDir = dir.resolve(suite.toString());
      Trees.delete(workingDir);
      Trees.create(workingDir);
    }
    subprocesses.run(
        new ProcessBuilder(command).directory(workingDir.toFile()),
        Map.of(
            "TMPDIR",
            dir.resolve("tmp").toString(),
            ClusterPackage.SERVER_VARIABLE,
            dir.resolve("bin/etcd").toString()),
        line);
  }

  /** Stops servers that a test has left behind, for example because it exceeded its timeout. */
  private void stopRemainingServers() {
    ProcessHandle.allProcesses()
        .filter(process ->
            Stream.of(process.info().arguments().orElse(new String[0]))
                .anyMatch(argument -> argument.contains(dir + "/tmp/")))
        .forEach(ProcessHandle::destroyForcibly);
  }

  /** Waits until the servers of the previous test have exited. */
  private static void awaitFreePorts() {
    List<Integer> ports = IntStream.rangeClosed(FIRST_PORT, LAST_PORT).boxed().toList();
    var _ = Await.holds(PORT_TIMEOUT, () -> ports.stream().allMatch(FreePorts::isFree));
    FreePorts.require(ports, "etcd's tests need the ports " + FIRST_PORT + " to " + LAST_PORT);
  }

  /** Deletes the servers' data. */
  @Override
  public void close() {
    Trees.delete(dir);
  }
}
