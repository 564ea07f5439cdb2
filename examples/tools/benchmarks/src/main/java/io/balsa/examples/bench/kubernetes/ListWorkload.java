package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Meter;
import io.balsa.examples.bench.kv.Span;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.examples.bench.kv.Workload;
import io.balsa.examples.bench.report.Row;

/**
 * Complete lists of all pods.
 *
 * @param pageSize the number of pods per response, or {@link ObjectList#STREAM}
 */
record ListWorkload(SimulatedClusters clusters, int clients, int pageSize) implements Workload {
  @Override
  public String name() {
    return pageSize == ObjectList.STREAM ? "list-stream" : "list-" + pageSize;
  }

  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    SimulatedCluster cluster = clusters.of(subject, connections);
    Tally tally = new Tally(clients);
    Repetition.start(
        connections,
        clients,
        tally,
        reply -> ObjectList.all(connections.roundRobin(), Resource.POD.prefix(), pageSize, reply));
    return Meter.measure(subject, tally, span).with("nodes", cluster.size().nodes());
  }
}
