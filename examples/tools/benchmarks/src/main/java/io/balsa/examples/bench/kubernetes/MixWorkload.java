package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Meter;
import io.balsa.examples.bench.kv.Span;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.examples.bench.kv.Workload;
import io.balsa.examples.bench.measure.Latency;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Trees;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * All calls of the API servers in the mix of a busy cluster, as fast as the store answers them, while every API server
 * watches every resource. Each round compacts the history before the previous round, like the API servers' compaction
 * every five minutes.
 */
record MixWorkload(SimulatedClusters clusters, int clients, int apiServers) implements Workload {
  static final String NAME = "mix";
  private static final double MIB = 1 << 20;

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    SimulatedCluster cluster = clusters.of(subject, connections);
    long previousRevision = cluster.revision();
    Tally tally = new Tally(clients);
    try (WatchCaches caches = new WatchCaches(connections, apiServers)) {
      Calls calls =
          new Calls(
              cluster, new StoreCalls(connections.roundRobin()), connections, caches.delays());
      Repetition.start(connections, clients, tally, calls::start);
      long middleNanos = span.rampUp().plus(span.measured().dividedBy(2)).toNanos();
      Future<?> compaction =
          connections
              .thread()
              .schedule(
                  () -> calls.compact(previousRevision, tally), middleNanos, TimeUnit.NANOSECONDS);
      Row row = Meter.measure(subject, tally, span);
      compaction.cancel(false);
      caches.throwIfFailed();
      Latency events = caches.delays().latency();
      long diskBytes =
          subject.cluster().members().stream()
              .mapToLong(member -> Trees.bytes(member.dataDir()))
              .sum();
      return row.with("nodes", cluster.size().nodes())
          .with("eventP50Millis", events.millis(50))
          .with("eventP99Millis", events.millis(99))
          .with("diskMebibytes", diskBytes / MIB);
    }
  }

  /** Starts calls on the connections' thread. */
  private static final class Calls {
    private final SimulatedCluster cluster;
    private final StoreCalls store;
    private final Connections connections;
    private final EventDelays delays;
    private final CallMix mix;

    Calls(SimulatedCluster cluster, StoreCalls store, Connections connections, EventDelays delays) {
      this.cluster = cluster;
      this.store = store;
      this.connections = connections;
      this.delays = delays;
      this.mix = new CallMix(cluster.size());
    }

    void start(StoreCalls.Reply reply) {
      long start = System.nanoTime();
      StoreCalls.Reply written =
          (error, revision) -> {
            if (error.isEmpty()) {
              delays.written(revision, start);
            }
            reply.ended(error, revision);
          };
      switch (mix.next()) {
        case RENEW_LEASE -> cluster.update(Resource.LEASE, store, written);
        case UPDATE_NODE -> cluster.update(Resource.NODE, store, written);
        case WRITE_POD -> cluster.advancePod(store, written);
        case READ_POD -> store.checkRevision(Resource.POD, reply);
        case CREATE_EVENT -> cluster.createEvent(store, reply);
        case LIST_PODS ->
            ObjectList.all(
                connections.roundRobin(), Resource.POD.prefix(), CallMix.PAGE_SIZE, reply);
      }
    }

    void compact(long revision, Tally tally) {
      if (revision > 0) {
        store.compact(
            revision,
            (error, compacted) -> {
              if (!error.isEmpty()) {
                tally.failed(error);
              }
            });
      }
    }
  }
}
