package io.balsa.examples.failover;

import io.balsa.examples.failover.FailoverMain.Plan;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Runs the same clients and the same failures with each store, and prints the errors side by side. */
final class ClientComparison {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration WARM_DOWN = Duration.ofSeconds(5);
  private static final String ROW = "%-9s  %9s  %9s  %s%n";

  private final Plan plan;
  private final PrintWriter out;

  ClientComparison(Plan plan, PrintWriter out) {
    this.plan = plan;
    this.out = out;
  }

  /** Returns whether Balsa caused no errors that etcd didn't cause. */
  boolean run(List<ClientProgram> selected) throws InterruptedException {
    List<ClientProgram> programs = install(selected);
    Map<String, Map<ClientProgram, ClientRun.Result>> results = new LinkedHashMap<>();
    for (String store : plan.servers().keySet()) {
      out.printf("%s: %d failures, seed %d%n", store, plan.failures(), plan.seed());
      results.put(store, run(store, programs));
    }
    return print(programs, results);
  }

  private List<ClientProgram> install(List<ClientProgram> selected) {
    List<ClientProgram> programs = new ArrayList<>();
    for (ClientProgram program : selected) {
      List<String> missing = program.missingTools();
      if (missing.isEmpty()) {
        out.printf("installing %s%n", program);
        try {
          program.install(plan.dir());
          programs.add(program);
        } catch (HarnessException e) {
          out.printf("skipping %s: %s%n", program, e.getMessage());
        }
      } else {
        out.printf("skipping %s: not on the PATH: %s%n", program, String.join(", ", missing));
      }
    }
    if (programs.isEmpty()) {
      throw new HarnessException("no client can be installed");
    }
    return programs;
  }

  private Map<ClientProgram, ClientRun.Result> run(String store, List<ClientProgram> programs)
      throws InterruptedException {
    Map<ClientProgram, ClientRun> runs = new LinkedHashMap<>();
    Map<ClientProgram, ClientRun.Result> results = new LinkedHashMap<>();
    try (Cluster cluster = plan.start(store)) {
      for (ClientProgram program : programs) {
        runs.put(program, new ClientRun(program, plan.dir(), cluster.clientUrls()));
      }
      runs.forEach(
          (program, run) -> Await.until(program + " writes", START_TIMEOUT, run::hasSuccess));
      MemberFailure.injectAll(cluster, plan.failures(), new Random(plan.seed()));
      Await.pause(WARM_DOWN);
    } finally {
      for (Map.Entry<ClientProgram, ClientRun> run : runs.entrySet()) {
        results.put(run.getKey(), run.getValue().stop());
      }
    }
    return results;
  }

  private static ClientRun.Result resultOf(
      String store,
      ClientProgram program,
      Map<String, Map<ClientProgram, ClientRun.Result>> results) {
    return Objects.requireNonNull(Objects.requireNonNull(results.get(store)).get(program));
  }

  private boolean print(
      List<ClientProgram> programs, Map<String, Map<ClientProgram, ClientRun.Result>> results) {
    boolean passed = true;
    out.println();
    out.printf(ROW, "client", "etcd", "Balsa", "");
    for (ClientProgram program : programs) {
      ClientRun.Result etcd = resultOf("etcd", program, results);
      ClientRun.Result balsa = resultOf("balsa", program, results);
      out.printf(ROW, program, etcd.successes(), balsa.successes(), "successful calls");
      out.printf(
          ROW, "", seconds(etcd.longestPause()), seconds(balsa.longestPause()), "longest pause");
      TreeSet<String> errors = new TreeSet<>(etcd.errors().keySet());
      errors.addAll(balsa.errors().keySet());
      // Chance decides which operation meets a failure, so equal messages of other operations
      // count.
      Set<String> messages =
          etcd.errors().keySet().stream().map(ClientRun::message).collect(Collectors.toSet());
      for (String error : errors) {
        boolean isKnown = messages.contains(ClientRun.message(error));
        out.printf(
            ROW,
            "",
            etcd.errors().getOrDefault(error, 0),
            balsa.errors().getOrDefault(error, 0),
            error + (isKnown ? "" : "  (only Balsa)"));
        passed &= isKnown;
      }
    }
    return passed;
  }

  private static String seconds(Duration duration) {
    return String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1e3);
  }
}
