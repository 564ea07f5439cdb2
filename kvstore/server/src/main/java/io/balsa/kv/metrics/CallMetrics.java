package io.balsa.kv.metrics;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.CallObserver;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.rpc.CallStatus;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Counts the calls and messages of all transports, with the metric names of etcd and Go's gRPC. Thread-safe.
 */
public final class CallMetrics implements CallObserver {
  private static final String[] LABELS = {"grpc_type", "grpc_service", "grpc_method"};
  private static final Code[] CODES = Code.values();

  private final @Nullable Histogram durations;
  private final LongAdder receivedBytes = new LongAdder();
  private final LongAdder sentBytes = new LongAdder();
  private final ClientVersions versions;
  private final Map<Rpc, MethodCounters> methods = new ConcurrentHashMap<>();

  /** The counters of a method. Plain adders, because every call updates four of them. */
  private final class MethodCounters implements Events {
    private final String type;
    private final String service;
    private final String method;
    private final LongAdder started = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sent = new LongAdder();

    /** The completed calls by status code. */
    private final LongAdder[] handled = new LongAdder[CODES.length];

    private final @Nullable DistributionDataPoint duration;

    MethodCounters(Rpc rpc) {
      this.type = typeName(rpc);
      this.service = rpc.service();
      this.method = rpc.method();
      this.duration = durations == null ? null : durations.labelValues(type, service, method);
      Arrays.setAll(handled, code -> new LongAdder());
    }

    @Override
    public void onRequest(Message request) {
      received.increment();
      receivedBytes.add(request.getSerializedSize());
    }

    @Override
    public void onResponse(int bytes) {
      sent.increment();
      sentBytes.add(bytes);
    }

    @Override
    public void onClose(CallStatus status, long nanos) {
      handled[status.code().number()].increment();
      if (duration != null) {
        duration.observe(nanos / 1e9);
      }
    }
  }

  CallMetrics(PrometheusRegistry registry, boolean measuresDurations) {
    addBytes("received", "Bytes of all messages from clients.", receivedBytes, registry);
    addBytes("sent", "Bytes of all messages to clients.", sentBytes, registry);
    this.versions = new ClientVersions(registry);
    addCounter("grpc_server_started_total", "Calls started.", calls -> calls.started, registry);
    addCounter(
        "grpc_server_msg_received_total",
        "Messages received from clients.",
        calls -> calls.received,
        registry);
    addCounter(
        "grpc_server_msg_sent_total", "Messages sent to clients.", calls -> calls.sent, registry);
    addOutcomes(registry);
    durations =
        measuresDurations
            ? Histogram.builder()
                .name("grpc_server_handling_seconds")
                .help("Durations of calls.")
                .labelNames(LABELS)
                .classicOnly()
                .withoutExemplars()
                .register(registry)
            : null;
  }

  private void addCounter(
      String name,
      String help,
      Function<MethodCounters, LongAdder> value,
      PrometheusRegistry registry) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(LABELS)
        .callback(counter ->
            methods
                .values()
                .forEach(calls ->
                    counter.call(
                        value.apply(calls).sum(), calls.type, calls.service, calls.method)))
        .register(registry);
  }

  private void addOutcomes(PrometheusRegistry registry) {
    String[] withCode = Arrays.copyOf(LABELS, LABELS.length + 1);
    withCode[LABELS.length] = "grpc_code";
    CounterWithCallback.builder()
        .name("grpc_server_handled_total")
        .help("Calls completed.")
        .labelNames(withCode)
        .callback(counter -> {
          for (MethodCounters calls : methods.values()) {
            for (Code code : CODES) {
              long count = calls.handled[code.number()].sum();
              counter.call(count, calls.type, calls.service, calls.method, code.goName());
            }
          }
        })
        .register(registry);
  }

  private static void addBytes(
      String direction, String help, LongAdder bytes, PrometheusRegistry registry) {
    CounterWithCallback.builder()
        .name("etcd_network_client_grpc_" + direction + "_bytes_total")
        .help(help)
        .callback(counter -> counter.call(bytes.sum()))
        .register(registry);
  }

  @Override
  public Events onStart(Rpc rpc, CallTransport transport) {
    MethodCounters counters = methods.get(rpc);
    if (counters == null) {
      counters = methods.computeIfAbsent(rpc, MethodCounters::new);
    }
    counters.started.increment();
    versions.onCall(rpc.isUnary(), transport.header(CallTransport.CLIENT_VERSION));
    return counters;
  }

  private static String typeName(Rpc rpc) {
    if (rpc.isUnary()) {
      return "unary";
    }
    return rpc.has(Rpc.Trait.BIDI) ? "bidi_stream" : "server_stream";
  }
}
