package io.balsa.examples.failover;

import io.balsa.examples.failover.FailoverMain.Plan;
import io.balsa.examples.process.Await;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.MemberSpec;
import io.balsa.examples.process.Trees;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Cuts off random members at random moments while clients keep leases alive, and counts the leases that expire. Runs both
 * stores at the same time, because they mostly wait.
 */
final class LeaseComparison {
  /** A lease that the client has given up expires within its TTL and the time to elect a new leader. */
  private static final int ELECTION_SECONDS = 4;

  private final Plan plan;
  private final PrintWriter out;

  LeaseComparison(Plan plan, PrintWriter out) {
    this.plan = plan;
    this.out = out;
  }

  /** Returns whether at most as many leases expired with Balsa as with etcd. */
  boolean run(List<Integer> ttls) {
    ClientProgram program = ClientProgram.LEASES;
    if (!program.missingTools().isEmpty()) {
      throw new ExampleException("etcd's client needs Go, but there is no go on the PATH");
    }
    program.install(plan.dir());
    int seconds = plan.failures() * (Collections.max(ttls) * 3 / 2 + ELECTION_SECONDS);
    out.printf(
        "%d cuts, seed %d: takes about %d min%n", plan.failures(), plan.seed(), seconds / 60 + 1);
    Map<String, CompletableFuture<Map<Integer, Integer>>> runs = new LinkedHashMap<>();
    plan.servers()
        .forEach(
            (store, server) ->
                runs.put(
                    store,
                    CompletableFuture.supplyAsync(
                        () -> expired(store, server, ttls),
                        task -> new Thread(task, store).start())));
    Map<Integer, Integer> etcd = join(Objects.requireNonNull(runs.get("etcd")));
    Map<Integer, Integer> balsa = join(Objects.requireNonNull(runs.get("balsa")));
    out.printf("%n%-5s  %7s  %15s  %16s%n", "TTL", "leases", "expired at etcd", "expired at Balsa");
    for (int ttl : ttls) {
      out.printf(
          "%-5s  %7d  %15d  %16d%n",
          ttl + " s",
          plan.failures() * FailoverCluster.SIZE,
          etcd.getOrDefault(ttl, 0),
          balsa.getOrDefault(ttl, 0));
    }
    return ttls.stream().allMatch(ttl -> balsa.getOrDefault(ttl, 0) <= etcd.getOrDefault(ttl, 0));
  }

  private static <T> T join(CompletableFuture<T> run) {
    try {
      return run.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof ExampleException failure ? failure : e;
    }
  }

  /** Returns the number of expired leases by TTL. */
  private Map<Integer, Integer> expired(String store, Path server, List<Integer> ttls) {
    Path dir = plan.dir().resolve(store);
    Trees.delete(dir);
    Random random = new Random(plan.seed());
    Map<Integer, Integer> expired = new TreeMap<>();
    ProcessBuilder command = ClientProgram.LEASES.command(plan.dir());
    try (FailoverCluster cluster = FailoverCluster.start(server, dir)) {
      command.command().add(cluster.local().spec().clientUrls());
      command.command().add(ttls.stream().map(String::valueOf).collect(Collectors.joining(",")));
      Process client =
          command.redirectError(plan.dir().resolve(store + "-client.log").toFile()).start();
      try (PrintWriter requests =
              new PrintWriter(client.outputWriter(StandardCharsets.UTF_8), true);
          BufferedReader responses = client.inputReader(StandardCharsets.UTF_8)) {
        for (int i = 1; i <= plan.failures(); i++) {
          ask(requests, responses, "grant");
          cutOffRandomMember(cluster, random, Collections.max(ttls));
          String line = ask(requests, responses, "check");
          Arrays.stream(line.split(" "))
              .filter(ttl -> !ttl.isEmpty())
              .forEach(ttl -> expired.merge(Integer.valueOf(ttl), 1, Integer::sum));
          out.printf(
              "%s: cut %d, %s%n",
              store, i, line.isEmpty() ? "no lease expired" : "expired TTLs: " + line);
        }
      } finally {
        client.destroyForcibly();
      }
      return expired;
    } catch (IOException e) {
      throw new ExampleException("can't run etcd's client: " + e, e);
    }
  }

  private static String ask(PrintWriter requests, BufferedReader responses, String request)
      throws IOException {
    requests.println(request);
    String response = responses.readLine();
    if (response == null || response.startsWith("error")) {
      throw new ExampleException("etcd's client failed: " + response);
    }
    return response;
  }

  private static void cutOffRandomMember(FailoverCluster cluster, Random random, int ttlMax) {
    MemberSpec member =
        cluster.local().members().get(random.nextInt(cluster.local().members().size()));
    Await.pause(Duration.ofMillis(random.nextLong(TimeUnit.SECONDS.toMillis(ttlMax))));
    cluster.cutOff(member);
    Await.pause(Duration.ofSeconds(ttlMax + ELECTION_SECONDS));
    cluster.heal();
    cluster.local().awaitAllHealthy();
  }
}
