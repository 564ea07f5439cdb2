package io.balsa.kv.metrics;

import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Shows the health report as metrics. Only a scrape starts a collection. While a silent member delays it, scrapes show
 * the previous report, because a scrape that times out would lose all metrics. Thread-safe.
 */
final class HealthMetrics {
  private static final Duration PATIENCE = Duration.ofMillis(300);

  /**
   * The maximum age of a report that a scrape shows. Prometheus treats older samples as stale, so no useful scrape interval is
   * longer.
   */
  private static final Duration AGE_MAX = Duration.ofMinutes(5);

  private record Sample(HealthReport report, long nanos) {}

  private final Supplier<CompletableFuture<HealthReport>> reports;
  private volatile @Nullable Sample latest;

  /** The latest collection of the health report, which may be in flight. Guarded by this. */
  private CompletableFuture<Void> collection = CompletableFuture.completedFuture(null);

  HealthMetrics(Supplier<CompletableFuture<HealthReport>> reports) {
    this.reports = reports;
  }

  void register(PrometheusRegistry registry) {
    gauge(
            "balsa_health_severity",
            "Worst finding of the health report: 0 none, 1 warning, 2 critical.",
            (report, gauge) -> gauge.call(report.getSeverityValue()))
        .register(registry);
    gauge(
            "balsa_health_tolerated_failures",
            "Voters that may fail before writes stop; absent if this is unknown, or if they have stopped.",
            (report, gauge) -> {
              if (report.hasToleratedFailures()) {
                gauge.call(report.getToleratedFailures());
              }
            })
        .register(registry);
    gauge(
            "balsa_health_finding",
            "1 for each finding of the health report and each member that it names.",
            HealthMetrics::showFindings)
        .labelNames("cause", "severity", "member")
        .register(registry);
  }

  private static void showFindings(HealthReport report, GaugeWithCallback.Callback gauge) {
    for (Finding finding : report.getFindingsList()) {
      String severity = finding.getSeverity().name().toLowerCase(Locale.ROOT);
      List<String> members =
          finding.getMembersCount() == 0 ? List.of("") : finding.getMembersList();
      members.forEach(member -> gauge.call(1, finding.getCause(), severity, member));
    }
  }

  private GaugeWithCallback.Builder gauge(
      String name, String help, BiConsumer<HealthReport, GaugeWithCallback.Callback> show) {
    return GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(gauge -> current().ifPresent(report -> show.accept(report, gauge)));
  }

  /** Waits briefly for the health report. Blocks the caller, because a future's own timeout would start a permanent thread. */
  private void awaitCollection() {
    try {
      collection.get(PATIENCE.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException late) {
      // The scrape shows the previous report.
    }
  }

  /**
   * Refreshes the health report, and returns it unless it is too old. Empty after a failure, which triggers the alert on missing
   * reports.
   */
  synchronized Optional<HealthReport> current() {
    if (collection.isDone()) {
      collection =
          reports
              .get()
              .thenApply(report -> new Sample(report, System.nanoTime()))
              .exceptionally(failure -> null)
              .thenAccept(sample -> latest = sample);
      awaitCollection();
    }
    return Optional.ofNullable(latest)
        .filter(sample -> System.nanoTime() - sample.nanos < AGE_MAX.toNanos())
        .map(Sample::report);
  }
}
