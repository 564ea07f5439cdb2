package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.report.Report;
import java.util.HashMap;
import java.util.Map;

/** The simulated cluster of each measured store. Used only by the benchmark's main thread. */
final class SimulatedClusters {
  private final ClusterSize size;
  private final Report report;
  private final Map<String, SimulatedCluster> clusters = new HashMap<>();

  SimulatedClusters(ClusterSize size, Report report) {
    this.size = size;
    this.report = report;
  }

  /** Returns the store's cluster. Creates its objects at the first call. */
  SimulatedCluster of(Subject subject, Connections connections) {
    return clusters.computeIfAbsent(
        subject.name(),
        name -> {
          report.progress(
              name + ": creating " + size.nodes() + " nodes and " + size.pods() + " pods");
          SimulatedCluster cluster = new SimulatedCluster(size);
          Population.create(cluster, connections);
          return cluster;
        });
  }
}
