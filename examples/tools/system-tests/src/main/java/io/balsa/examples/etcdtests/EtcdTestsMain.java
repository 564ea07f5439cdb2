package io.balsa.examples.etcdtests;

import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.command.ProgressLine;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/tools/run etcd-tests}. */
@Command(
    name = "etcd-tests",
    description = {
      "Runs etcd's own tests with Balsa in place of etcd. The first run downloads the tests as a Go"
          + " module and builds them, which requires Go 1.27 or newer and takes a few minutes. They"
          + " are kept in ~/.cache/balsa.",
      "",
      "All tests together take long: select some with --run or --package. They use ports from 20000"
          + " to 30099."
    },
    usageHelpWidth = 100,
    mixinStandardHelpOptions = true,
    version = "etcd's tests " + EtcdModule.VERSION,
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:no test failed",
      "1:a test failed, or the tests can't be run",
      "2:wrong usage"
    },
    footerHeading = "%nEnvironment:%n",
    footer = {
      "  BALSA_SERVER   another server to test, such as etcd itself",
      "  EXPECT_DEBUG   set to true to add the output of the servers to that of the tests"
    })
public final class EtcdTestsMain implements Callable<Integer> {
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(5);

  @Option(
      names = "--run",
      paramLabel = "REGEX",
      description =
          "Run only matching tests, such as TestWatch or TestKVPut/NoTLS. Has the same format as in"
              + " \"go test -run\".")
  private String run = "";

  @Option(
      names = "--package",
      paramLabel = "NAME",
      split = ",",
      description =
          "Run only the tests of these packages (default: all): ${COMPLETION-CANDIDATES}.")
  private Set<Suite> suites = EnumSet.allOf(Suite.class);

  @Option(names = "--list", description = "List the tests and exit.")
  private boolean list;

  @Option(
      names = "--json",
      paramLabel = "FILE",
      description = "Write the results to this file, one JSON object per line.")
  private @Nullable Path json;

  @Option(
      names = {"-v", "--verbose"},
      description = "Print the output of all tests, not only of those that fail.")
  private boolean verbose;

  @Spec private CommandSpec command = CommandSpec.create();

  private final Summary summary = new Summary();

  /** The lines of the current test that haven't been printed. */
  private final List<String> output = new ArrayList<>();

  EtcdTestsMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new EtcdTestsMain(), args);
  }

  @Override
  public Integer call() {
    TestPattern pattern = pattern();
    if (json != null && !Files.isDirectory(json.toAbsolutePath().resolveSibling("."))) {
      throw new ParameterException(
          command.commandLine(), "--json: the directory of " + json + " doesn't exist");
    }
    PrintWriter out = command.commandLine().getOut();
    ProgressLine progress =
        new ProgressLine(command.commandLine().getErr(), Boolean.getBoolean("balsa.terminal"));
    Subprocesses subprocesses = new Subprocesses();
    AtomicBoolean finished = new AtomicBoolean();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> stop(subprocesses, finished, progress), "etcd-tests-interrupted"));
    try {
      EtcdModule module = new EtcdModule(subprocesses, progress);
      Path server = ServerProgram.balsa().executable();
      module.build(suites);
      try (TestRunner runner =
          new TestRunner(module, server, subprocesses, verbose ? out::println : output::add)) {
        if (list) {
          selected(runner, pattern).forEach(test -> out.println(test.id()));
          return 0;
        }
        run(runner, pattern, progress);
      }
    } finally {
      progress.erase();
      finished.set(true);
    }
    summary.print(out);
    return summary.count(Outcome.FAILED) == 0 ? 0 : 1;
  }

  private TestPattern pattern() {
    try {
      return TestPattern.parse(run);
    } catch (PatternSyntaxException e) {
      throw new ParameterException(
          command.commandLine(), "--run: " + e.getDescription() + " in " + e.getPattern(), e);
    }
  }

  /** After Ctrl-C, stops the running test and its servers, and prints the results of the tests that have ended. */
  private void stop(Subprocesses subprocesses, AtomicBoolean finished, ProgressLine progress) {
    if (finished.get()) {
      return;
    }
    subprocesses.close();
    Await.holds(CLEANUP_TIMEOUT, finished::get);
    progress.erase();
    PrintWriter out = command.commandLine().getOut();
    out.println("Interrupted.");
    summary.print(out);
  }

  private List<SelectedTest> selected(TestRunner runner, TestPattern pattern) {
    List<SelectedTest> selected = new ArrayList<>();
    for (Suite suite : suites) {
      runner.list(suite).stream()
          .filter(pattern::selects)
          .forEach(test -> selected.add(new SelectedTest(suite, test)));
    }
    if (selected.isEmpty()) {
      throw new HarnessException("no test matches --run '" + run + "'; see --list");
    }
    return selected;
  }

  private void run(TestRunner runner, TestPattern pattern, ProgressLine progress) {
    List<SelectedTest> selected = selected(runner, pattern);
    Exclusions exclusions = Exclusions.load();
    try (Writer file = json == null ? Writer.nullWriter() : Files.newBufferedWriter(json)) {
      for (int i = 0; i < selected.size(); i++) {
        SelectedTest test = selected.get(i);
        progress.show(
            "%d of %d: %s (%d passed, %d failed)"
                .formatted(
                    i + 1,
                    selected.size(),
                    test.id(),
                    summary.count(Outcome.PASSED),
                    summary.count(Outcome.FAILED)));
        output.clear();
        List<TestResult> results = results(runner, test, pattern, exclusions);
        if (results.stream().anyMatch(result -> result.outcome() == Outcome.FAILED)) {
          progress.erase();
          output.forEach(command.commandLine().getOut()::println);
        }
        for (TestResult result : results) {
          summary.add(result);
          file.write(result.toJson() + "\n");
          file.flush();
        }
      }
    } catch (IOException e) {
      throw new HarnessException("can't write " + json + ": " + e, e);
    }
  }

  private static List<TestResult> results(
      TestRunner runner, SelectedTest test, TestPattern pattern, Exclusions exclusions) {
    List<TestResult> excluded =
        exclusions.within(test.suite(), test.name()).stream()
            .filter(entry -> pattern.selects(entry.test()))
            .toList();
    List<TestResult> results = new ArrayList<>(excluded);
    if (excluded.stream().noneMatch(entry -> entry.test().equals(test.name()))) {
      results.addAll(runner.run(test.suite(), test.name(), pattern, excluded));
    }
    return results;
  }

  /** A top-level test. */
  private record SelectedTest(Suite suite, String name) {
    private String id() {
      return suite + "/" + name;
    }
  }
}
