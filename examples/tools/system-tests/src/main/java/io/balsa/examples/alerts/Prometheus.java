package io.balsa.examples.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A Prometheus process that scrapes a cluster as the job {@code balsa}, and evaluates rules, once a second. */
final class Prometheus implements AutoCloseable {
  private static final String CONFIG =
      """
      global: {scrape_interval: 1s, evaluation_interval: 1s}
      rule_files: [rules.yaml]
      scrape_configs:
        - job_name: balsa
          static_configs: [{targets: %s}]
      """;

  private final HttpClient http = HttpClient.newHttpClient();
  private final String address = FreePorts.HOST + ":" + FreePorts.take();
  private final Instant start = Instant.now();
  private final Process process;
  private final ExitHook exitHook;
  private final Path log;

  /** A rule, as Prometheus' API reports it. */
  record Rule(String name, String query, String health, List<JsonObject> alerts) {}

  /** Starts the process, with its files in the directory of the cluster. */
  Prometheus(Path program, Cluster cluster, String rules) {
    Path dir = Trees.create(cluster.dir().resolve("prometheus"));
    var targets = cluster.members().stream().map(ClusterMember::endpoint).toList();
    Path config =
        Trees.replace(dir.resolve("config.yaml"), CONFIG.formatted(new Gson().toJson(targets)));
    Trees.replace(dir.resolve("rules.yaml"), rules);
    List<String> command =
        List.of(
            program.toString(),
            "--config.file=" + config,
            "--storage.tsdb.path=" + dir.resolve("data"),
            "--web.listen-address=" + address);
    log = dir.resolve("log");
    process = Programs.start(log, command, Map.of());
    exitHook = new ExitHook("stop-prometheus", process::destroyForcibly);
    exitHook.register();
  }

  /** Waits until all members of the cluster were scraped. */
  void awaitScrapes(Cluster cluster) {
    String allUp = "sum(up) == " + cluster.members().size();
    Await.until("Prometheus is ready", Startup.PATIENCE, this::isReady);
    Await.until("all members are scraped", Startup.PATIENCE, () -> hasData(allUp));
  }

  private boolean isReady() {
    if (!process.isAlive()) {
      throw new HarnessException("Prometheus has exited" + LogTail.print("prometheus", log));
    }
    try {
      return get("/-/ready").statusCode() == 200;
    } catch (UncheckedIOException e) {
      return false; // It doesn't listen yet.
    }
  }

  /** Returns all rules. Fails if an expression or an annotation can't be evaluated. */
  List<Rule> rules() {
    JsonObject group = data("rules").getAsJsonArray("groups").get(0).getAsJsonObject();
    List<Rule> rules = List.of(new Gson().fromJson(group.get("rules"), Rule[].class));
    for (Rule rule : rules) {
      if (rule.health.equals("err") || rule.alerts.toString().contains("error expanding")) {
        throw new HarnessException("Prometheus can't evaluate " + rule);
      }
    }
    return rules;
  }

  /** Returns the names of the alerts that are firing, and their causes. */
  List<String> firing(Set<String> ignoredCauses) {
    return rules().stream()
        .flatMap(rule -> rule.alerts.stream())
        .filter(alert -> alert.get("state").getAsString().equals("firing"))
        .map(alert -> alert.getAsJsonObject("labels"))
        .filter(labels ->
            !labels.has("cause") || !ignoredCauses.contains(labels.get("cause").getAsString()))
        .flatMap(labels ->
            Stream.of("alertname", "cause")
                .filter(labels::has)
                .map(label -> labels.get(label).getAsString()))
        .distinct()
        .toList();
  }

  /** Returns whether a query had a result at any time since the start. */
  boolean hasData(String query) {
    String request =
        "query_range?step=1&start=%s&end=%s&query=%s"
            .formatted(start, Instant.now(), URLEncoder.encode(query, UTF_8));
    return !data(request).getAsJsonArray("result").isEmpty();
  }

  private JsonObject data(String request) {
    HttpResponse<String> response = get("/api/v1/" + request);
    if (response.statusCode() != 200) {
      throw new HarnessException("Prometheus refuses " + request + ": " + response.body());
    }
    return JsonParser.parseString(response.body()).getAsJsonObject().getAsJsonObject("data");
  }

  private HttpResponse<String> get(String path) {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + address + path))
            .timeout(Startup.PATIENCE)
            .build();
    return Trees.unchecked(
        () -> Await.result(() -> http.send(request, HttpResponse.BodyHandlers.ofString())));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
    exitHook.remove();
  }
}
