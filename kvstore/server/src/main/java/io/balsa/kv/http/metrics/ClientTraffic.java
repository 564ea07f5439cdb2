package io.balsa.kv.http.metrics;

import io.balsa.kv.http.latency.SlowRequestLog;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.concurrent.atomic.LongAdder;

/** Counts the bytes of all gRPC messages from and to clients, including the JSON gateway. Thread-safe. */
public final class ClientTraffic {
  private final LongAdder received = new LongAdder();
  private final LongAdder sent = new LongAdder();

  public ClientTraffic(PrometheusRegistry registry) {
    counter("received", "Bytes of all messages from clients.", received, registry);
    counter("sent", "Bytes of all messages to clients.", sent, registry);
  }

  private static void counter(
      String direction, String help, LongAdder bytes, PrometheusRegistry registry) {
    CounterWithCallback.builder()
        .name("etcd_network_client_grpc_" + direction + "_bytes_total")
        .help(help)
        .callback(counter -> counter.call(bytes.sum()))
        .register(registry);
  }

  public void onReceived(Object message) {
    received.add(SlowRequestLog.size(message));
  }

  public void onSent(Object message) {
    sent.add(SlowRequestLog.size(message));
  }
}
