package io.balsa.kv.metrics;

import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;

/** Histograms of the time to write the Raft log and the state. Thread-safe; recording a duration neither blocks nor allocates. */
public final class DiskMetrics {
  private static final double FIRST_BUCKET_SECONDS = 0.001;
  private static final int BUCKETS = 14;
  private static final double NANOS_PER_SECOND = 1e9;

  private final Histogram logWrites;
  private final Histogram storeWrites;

  public DiskMetrics(PrometheusRegistry registry) {
    logWrites =
        histogram(
            "etcd_disk_wal_fsync_duration_seconds",
            "Time to write entries to the Raft log and to flush them to the disk.",
            registry);
    storeWrites =
        histogram(
            "etcd_disk_backend_commit_duration_seconds",
            "Time to write a batch of applied changes to the store.",
            registry);
  }

  private static Histogram histogram(String name, String help, PrometheusRegistry registry) {
    return Histogram.builder()
        .name(name)
        .help(help)
        .classicOnly()
        .withoutExemplars()
        .classicExponentialUpperBounds(FIRST_BUCKET_SECONDS, 2, BUCKETS)
        .register(registry);
  }

  public void onLogWritten(long nanos) {
    logWrites.observe(nanos / NANOS_PER_SECOND);
  }

  public void onStoreWritten(long nanos) {
    storeWrites.observe(nanos / NANOS_PER_SECOND);
  }
}
