package io.balsa.examples.alerts;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.balsa.examples.alerts.Faults.Fault;
import io.balsa.examples.alerts.Prometheus.Rule;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/**
 * {@code examples/tools/run check-alerts}: checks the alert rules and the dashboard with a real Prometheus and a cluster with
 * faults.
 */
@Command(
    name = "check-alerts",
    description =
        """
        Lets Prometheus evaluate the alerts and the dashboard in kvstore/packaging/monitoring against three \
        members, with shortened durations. Checks that no alert fires while the cluster is healthy, that faults \
        raise their alerts, that these end with the fault, and that every metric and query has data. \
        promtool tests the conditions that no fault causes. Takes about three minutes, and exits with 1 after a \
        failure. Needs Linux, and prometheus and promtool on the PATH. Set BALSA_SERVER to check the bin/balsa of a package.\
        """,
    mixinStandardHelpOptions = true)
public final class CheckAlertsMain implements Runnable {
  private static final Duration HEALTHY_TIME = Duration.ofSeconds(15);
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration POLL_PAUSE = Duration.ofMillis(250);
  private static final Pattern SELECTOR =
      Pattern.compile("\\b(balsa|etcd|grpc_server|jvm|process)_\\w+(\\{.*?})?");

  private static final Pattern TESTED_ALERT = Pattern.compile("alertname=\"(\\w+)\"");

  /**
   * The causes that stay in the health report for minutes after their fault has ended. The wait for the end of all alerts ignores
   * them.
   */
  private static final Set<String> PAST_EVENTS = Set.of("member-restarted", "leader-unstable");

  private final Narrator narrator = new Narrator(System.out);

  /** The alerts that were seen to fire. */
  private final Set<String> covered = new TreeSet<>();

  private CheckAlertsMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new CheckAlertsMain(), args);
  }

  @Override
  public void run() {
    Path program = Programs.requireOnPath("prometheus");
    Path promtool = Programs.requireOnPath("promtool");
    ServerProgram server = ServerProgram.balsa();
    Path dir = Trees.temporary("balsa-alerts-");
    narrator.say("files and logs, which are kept unless the check passes: " + dir);
    String rules = monitoringFile("balsa-alerts.yaml");
    testRules(promtool, rules, dir);
    try (Cluster cluster = Faults.startCluster(server, dir);
        Prometheus prometheus = new Prometheus(program, cluster, shorten(rules))) {
      prometheus.awaitScrapes(cluster);
      narrator.step("start", "Prometheus scrapes %s", cluster);
      checkAlerts(new Faults(cluster), prometheus);
      checkQueries(prometheus);
    }
    Trees.delete(dir);
    narrator.say("PASSED");
  }

  private static String monitoringFile(String name) {
    Path file = Trees.repository().resolve("kvstore/packaging/monitoring").resolve(name);
    return Trees.unchecked(() -> Files.readString(file));
  }

  /** Shortens the {@code for} durations and two-minute ranges of the alert rules to a few seconds, so that alerts fire quickly. */
  private static String shorten(String rules) {
    return rules.replaceAll("for: \\d+[sm]", "for: 3s").replace("[2m]", "[2s]");
  }

  /** Tests the unchanged rules with made-up series. */
  private void testRules(Path promtool, String rules, Path dir) {
    String tests = Trees.resource(CheckAlertsMain.class, "rule-tests.yaml");
    Trees.replace(dir.resolve("balsa-alerts.yaml"), rules);
    Path file = Trees.replace(dir.resolve("rule-tests.yaml"), tests);
    var _ = Programs.run(promtool, List.of("test", "rules", file.toString()));
    TESTED_ALERT.matcher(tests).results().forEach(found -> covered.add(found.group(1)));
    narrator.step("promtool", "%s", String.join(", ", covered));
  }

  private void checkAlerts(Faults faults, Prometheus prometheus) {
    try (WriteLoad load = faults.lightLoad()) {
      Await.pause(HEALTHY_TIME);
      if (prometheus.hasData("ALERTS{alertstate='firing'}") || !load.failures().isEmpty()) {
        throw new HarnessException(
            "alerts or failed writes without a fault: "
                + prometheus.firing(Set.of())
                + ", "
                + load.failures());
      }
      narrator.step("healthy", "no alert during %d writes", load.attempts().size());
      for (Fault fault : faults.all()) {
        String goal = fault.description() + ": " + String.join(", ", fault.alerts());
        fault
            .scenario()
            .accept(() ->
                await(
                    () -> prometheus.firing(Set.of()),
                    goal,
                    firing -> firing.containsAll(fault.alerts())));
        await(() -> prometheus.firing(PAST_EVENTS), "no alert after " + goal, List::isEmpty);
        covered.addAll(fault.alerts());
        narrator.step("fault", "%s", goal);
      }
    }
    requireNone(
        "no fault and no test raises",
        prometheus.rules().stream()
            .map(Rule::name)
            .filter(name -> !covered.contains(name))
            .toList());
  }

  private static void await(
      Supplier<List<String>> alerts, String goal, Predicate<List<String>> isReached) {
    long start = System.nanoTime();
    for (var firing = alerts.get(); !isReached.test(firing); firing = alerts.get()) {
      if (System.nanoTime() - start > PATIENCE.toNanos()) {
        throw new HarnessException("expected " + goal + "; but these alerts fire: " + firing);
      }
      Await.pause(POLL_PAUSE);
    }
  }

  /**
   * Checks that each query of the dashboard has data. Also checks each metric selector of the dashboard and the rules by itself,
   * because one side of an {@code or} would hide a wrong metric name on the other.
   */
  private void checkQueries(Prometheus prometheus) {
    List<String> panels =
        queriesIn(JsonParser.parseString(monitoringFile("balsa-dashboard.json")))
            .map(query -> query.replace("$job", "balsa").replace("$__rate_interval", "30s"))
            .toList();
    if (panels.isEmpty()) {
      throw new HarnessException("found no query in the dashboard");
    }
    List<String> queries = new ArrayList<>(panels);
    prometheus.rules().forEach(rule -> queries.add(rule.query()));
    List<String> selectors =
        queries.stream()
            .flatMap(query -> SELECTOR.matcher(query).results())
            .map(MatchResult::group)
            .distinct()
            .toList();
    Predicate<String> isEmpty = Predicate.not(prometheus::hasData);
    requireNone("no member has", selectors.stream().filter(isEmpty).toList());
    requireNone("the dashboard shows nothing for", panels.stream().filter(isEmpty).toList());
    narrator.step(
        "queries",
        "%d selectors and %d queries of the dashboard have data",
        selectors.size(),
        panels.size());
  }

  private static void requireNone(String problem, List<String> found) {
    if (!found.isEmpty()) {
      throw new HarnessException(problem + " " + String.join(", ", found));
    }
  }

  /** Returns the fields {@code expr} at any depth, because a dashboard's rows may contain panels. */
  private static Stream<String> queriesIn(JsonElement json) {
    if (json.isJsonArray()) {
      return json.getAsJsonArray().asList().stream().flatMap(CheckAlertsMain::queriesIn);
    } else if (!json.isJsonObject()) {
      return Stream.empty();
    }
    return json.getAsJsonObject().entrySet().stream()
        .flatMap(field ->
            field.getKey().equals("expr")
                ? Stream.of(field.getValue().getAsString())
                : queriesIn(field.getValue()));
  }
}
