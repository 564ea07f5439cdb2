package io.balsa.examples.failover;

import io.balsa.examples.failover.FailoverMain.Plan;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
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
      throw new HarnessException("etcd's client needs Go, but there is no go on the PATH");
    }
    program.install(plan.dir());
    int seconds = plan.failures() * (Collections.max(ttls) * 3 / 2 + ELECTION_SECONDS);
    out.printf(
        "%d cuts, seed %d: takes about %d min%n", plan.failures(), plan.seed(), seconds / 60 + 1);
    Executor ownThread = task -> new Thread(task, "compare-leases").start();
    var etcdRun = CompletableFuture.supplyAsync(() -> expired("etcd", ttls), ownThread);
    var balsaRun = CompletableFuture.supplyAsync(() -> expired("balsa", ttls), ownThread);
    Map<Integer, Integer> etcd = Await.done(etcdRun);
    Map<Integer, Integer> balsa = Await.done(balsaRun);
    out.printf("%n%-5s  %7s  %15s  %16s%n", "TTL", "leases", "expired at etcd", "expired at Balsa");
    for (int ttl : ttls) {
      out.printf(
          "%-5s  %7d  %15d  %16d%n",
          ttl + " s",
          plan.failures() * Plan.MEMBERS,
          etcd.getOrDefault(ttl, 0),
          balsa.getOrDefault(ttl, 0));
    }
    return ttls.stream().allMatch(ttl -> balsa.getOrDefault(ttl, 0) <= etcd.getOrDefault(ttl, 0));
  }

  /** Returns the number of expired leases by TTL. */
  private Map<Integer, Integer> expired(String store, List<Integer> ttls) {
    Random random = new Random(plan.seed());
    Map<Integer, Integer> expired = new TreeMap<>();
    ProcessBuilder command = ClientProgram.LEASES.command(plan.dir());
    try (Cluster cluster = plan.start(store)) {
      command.command().add(cluster.clientUrls());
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
      throw new HarnessException("can't run etcd's client: " + e, e);
    }
  }

  private static String ask(PrintWriter requests, BufferedReader responses, String request)
      throws IOException {
    requests.println(request);
    String response = responses.readLine();
    if (response == null || response.startsWith("error")) {
      throw new HarnessException("etcd's client failed: " + response);
    }
    return response;
  }

  private static void cutOffRandomMember(Cluster cluster, Random random, int ttlMax) {
    ClusterMember member = cluster.members().get(random.nextInt(cluster.members().size()));
    Await.pause(Duration.ofMillis(random.nextLong(TimeUnit.SECONDS.toMillis(ttlMax))));
    MemberFailure.CUT_OFF.inject(cluster, member, Duration.ofSeconds(ttlMax + ELECTION_SECONDS));
  }
}
