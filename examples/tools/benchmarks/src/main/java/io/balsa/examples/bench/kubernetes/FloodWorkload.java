package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.ClosedLoop;
import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Request;
import io.balsa.examples.bench.kv.Span;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.examples.bench.kv.Workload;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.api.KeySpan;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Renewals of node leases at the rate of a real cluster, first alone, then while ten other clients list all pods again
 * and again. Latencies count from the time at which a renewal is due.
 */
record FloodWorkload(SimulatedClusters clusters, int clients) implements Workload {
  /** The page size of API servers that fill their caches. */
  private static final int LIST_LIMIT = 10_000;

  private static final long STOP_SECONDS_MAX = 60;

  @Override
  public String name() {
    return "renewals+lists";
  }

  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    SimulatedCluster cluster = clusters.of(subject, connections);
    Tally quiet = renew(cluster, connections, span);
    Tally lists = new Tally(clients);
    try (Connections flood = subject.connect(clients)) {
      lists.measure();
      long start = System.nanoTime();
      ClosedLoop.start(flood, clients, number -> listPods(), lists);
      Tally flooded = renew(cluster, connections, span);
      double seconds = (System.nanoTime() - start) / 1e9;
      lists.stop();
      lists.awaitIdle(STOP_SECONDS_MAX, TimeUnit.SECONDS);
      double quietP99 = quiet.latency().millis(99);
      double p99 = flooded.latency().millis(99);
      return flooded
          .row(span.measured().toMillis() / 1e3)
          .with("nodes", cluster.size().nodes())
          .with("listsPerSecond", lists.latency().count() / seconds)
          .with("quietP99Millis", quietP99)
          .with("toQuiet", p99 / quietP99)
          .with("errors", quiet.errors() + flooded.errors() + lists.errors());
    }
  }

  private static Request<?> listPods() {
    ByteString prefix = Resource.POD.prefix();
    return Request.range(prefix, KeySpan.ofPrefix(prefix).end(), LIST_LIMIT);
  }

  private static Tally renew(SimulatedCluster cluster, Connections connections, Span span) {
    Tally tally = new Tally(1);
    Renewals renewals = new Renewals(cluster, new StoreCalls(connections.roundRobin()), tally);
    Future<?> ticks =
        connections.thread().scheduleAtFixedRate(renewals::sendDue, 1, 1, TimeUnit.MILLISECONDS);
    tally.pass(span.rampUp());
    tally.measure();
    tally.passAtLeastOne(span.measured());
    tally.stop();
    tally.awaitIdle(STOP_SECONDS_MAX, TimeUnit.SECONDS);
    ticks.cancel(false);
    return tally;
  }

  /** Renewals at a fixed rate. Used only on the connections' thread. */
  private static final class Renewals {
    private final SimulatedCluster cluster;
    private final StoreCalls calls;
    private final Tally tally;
    private final double intervalNanos;
    private final long start = System.nanoTime();
    private long sent;
    private int pending;
    private boolean ended;

    Renewals(SimulatedCluster cluster, StoreCalls calls, Tally tally) {
      this.cluster = cluster;
      this.calls = calls;
      this.tally = tally;
      this.intervalNanos = CallMix.LEASE_SECONDS * 1e9 / cluster.size().nodes();
    }

    void sendDue() {
      long now = System.nanoTime();
      for (long due = nextDue(); due <= now && !tally.isStopped(); due = nextDue()) {
        sent++;
        if (!cluster.table(Resource.LEASE).hasIdle()) {
          tally.failed("all leases have a pending renewal");
          continue;
        }
        pending++;
        long dueNanos = due;
        cluster.update(Resource.LEASE, calls, (error, revision) -> answered(error, dueNanos));
      }
      endIfIdle();
    }

    private long nextDue() {
      return start + (long) (sent * intervalNanos);
    }

    private void answered(String error, long due) {
      pending--;
      tally.ended(error, due);
      endIfIdle();
    }

    private void endIfIdle() {
      if (tally.isStopped() && pending == 0 && !ended) {
        ended = true;
        tally.clientEnded();
      }
    }
  }
}
