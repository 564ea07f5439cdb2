package io.balsa.kv.metrics;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.balsa.kv.load.FolderCounters;
import io.balsa.kv.load.FolderCounters.Counters;
import io.balsa.kv.quota.PrefixQuotas;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** The metrics of {@link FolderCounters} and {@link PrefixQuotas}. Stateless. */
public final class PrefixMetrics {
  private static final String OTHER = "other";

  private PrefixMetrics() {}

  public static void add(FolderCounters traffic, PrometheusRegistry registry) {
    add("reads", "Reads through this member", Counters::reads, traffic, registry);
    add(
        "read_bytes",
        "Bytes of responses and watch events",
        Counters::readBytes,
        traffic,
        registry);
    add("writes", "Writes through this member", Counters::writes, traffic, registry);
    add("written_bytes", "Bytes of write requests", Counters::writtenBytes, traffic, registry);
  }

  public static void add(PrefixQuotas quotas, FolderCounters folders, PrometheusRegistry registry) {
    GaugeWithCallback.builder()
        .name("balsa_prefix_quota_bytes")
        .help("Quota of a key prefix.")
        .labelNames("prefix")
        .callback(gauge ->
            byLabel(quotas, folders).forEach((label, fill) -> gauge.call(fill.quota, label)))
        .register(registry);
    GaugeWithCallback.builder()
        .name("balsa_prefix_used_bytes")
        .help("Size of the current keys and values with a prefix that has a quota.")
        .labelNames("prefix")
        .callback(gauge ->
            byLabel(quotas, folders).forEach((label, fill) -> gauge.call(fill.used, label)))
        .register(registry);
  }

  private record Fill(double used, double quota) {
    Fill fuller(Fill other) {
      return used / quota >= other.used / other.quota ? this : other;
    }
  }

  /**
   * Returns the usage of each quota by metric label. Metrics need no password, so all confidential prefixes share one label,
   * which shows the fullest of them.
   */
  private static Map<String, Fill> byLabel(PrefixQuotas quotas, FolderCounters folders) {
    Map<String, Fill> fills = new TreeMap<>();
    for (var quota : quotas.quotas().entrySet()) {
      ByteString prefix = quota.getKey();
      String label = folders.mayName(prefix) ? TextFormat.escapeBytes(prefix) : OTHER;
      fills.merge(label, new Fill(quotas.usedBytes(prefix), quota.getValue()), Fill::fuller);
    }
    return fills;
  }

  private static void add(
      String name,
      String help,
      ToLongFunction<Counters> value,
      FolderCounters traffic,
      PrometheusRegistry registry) {
    CounterWithCallback.builder()
        .name("balsa_prefix_" + name + "_total")
        .help(help + ", by key prefix.")
        .labelNames("prefix")
        .callback(counter -> {
          traffic
              .byPrefix()
              .forEach((prefix, counters) ->
                  counter.call(value.applyAsLong(counters), TextFormat.escapeBytes(prefix)));
          counter.call(value.applyAsLong(traffic.other()), OTHER);
        })
        .register(registry);
  }
}
