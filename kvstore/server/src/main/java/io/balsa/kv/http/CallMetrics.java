package io.balsa.kv.http;

import io.balsa.kv.admin.CallTimer;
import io.balsa.kv.admin.CallTimers;
import io.balsa.kv.http.latency.SlowRequestLog;
import io.balsa.kv.http.metrics.ClientTraffic;
import io.balsa.kv.http.metrics.ClientVersions;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts gRPC calls and messages, with the metric names of Go's gRPC, and reports slow unary calls. Install it as the
 * first interceptor, so that it also counts calls that other interceptors reject. Thread-safe.
 */
public final class CallMetrics implements ServerInterceptor {
  private static final String[] LABELS = {"grpc_type", "grpc_service", "grpc_method"};
  private static final Status.Code[] CODES = Status.Code.values();

  private final @Nullable Histogram durations;
  private final CallTimers timers;
  private final SlowRequestLog slowRequests;
  private final ClientTraffic traffic;
  private final ClientVersions versions;
  private final Map<String, MethodCounters> methods = new ConcurrentHashMap<>();

  /** The counters of a method. Plain adders, because every call updates four of them. */
  private static final class MethodCounters {
    private final String type;
    private final String service;
    private final String method;
    private final LongAdder started = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sent = new LongAdder();

    /** The completed calls by status code. */
    private final LongAdder[] handled = new LongAdder[CODES.length];

    private final @Nullable DistributionDataPoint duration;
    private final Optional<CallTimer> timer;

    MethodCounters(
        MethodDescriptor<?, ?> descriptor, @Nullable Histogram durations, CallTimers timers) {
      this.timer = timers.of(descriptor.getFullMethodName());
      this.type = typeName(descriptor.getType());
      this.service = String.valueOf(descriptor.getServiceName());
      this.method = String.valueOf(descriptor.getBareMethodName());
      this.duration = durations == null ? null : durations.labelValues(type, service, method);
      Arrays.setAll(handled, code -> new LongAdder());
    }
  }

  CallMetrics(
      PrometheusRegistry registry,
      boolean measuresDurations,
      CallTimers timers,
      SlowRequestLog slowRequests) {
    this.timers = timers;
    this.slowRequests = slowRequests;
    this.traffic = new ClientTraffic(registry);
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
        .callback(
            counter ->
                methods
                    .values()
                    .forEach(
                        calls ->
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
        .callback(
            counter -> {
              for (MethodCounters calls : methods.values()) {
                for (Status.Code code : CODES) {
                  long count = calls.handled[code.value()].sum();
                  counter.call(count, calls.type, calls.service, calls.method, codeName(code));
                }
              }
            })
        .register(registry);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MethodDescriptor<Q, R> method = call.getMethodDescriptor();
    MethodCounters counters = methods.get(method.getFullMethodName());
    if (counters == null) {
      counters =
          methods.computeIfAbsent(
              method.getFullMethodName(), name -> new MethodCounters(method, durations, timers));
    }
    counters.started.increment();
    versions.onCall(method.getType() == MethodType.UNARY, headers);
    CountedCall<Q, R> counted = new CountedCall<>(call, counters, slowRequests, traffic);
    return new CountedListener<>(next.startCall(counted, headers), counted);
  }

  private static final class CountedListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final CountedCall<Q, ?> call;

    CountedListener(ServerCall.Listener<Q> service, CountedCall<Q, ?> call) {
      super(service);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      call.onRequest(message);
      super.onMessage(message);
    }

    @Override
    public void onCancel() {
      call.countOutcome(Status.Code.CANCELLED);
      super.onCancel();
    }
  }

  /** Counts the outcome of a call exactly once, whether the service or the client ends the call. */
  private static final class CountedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final MethodCounters counters;
    private final SlowRequestLog slowRequests;
    private final ClientTraffic traffic;
    private final AtomicBoolean hasEnded = new AtomicBoolean();
    private final boolean isUnary;
    private final long startNanos = System.nanoTime();

    /** The messages of a unary call. Set to null after the call, because gRPC may keep this object even longer. */
    private @Nullable Q request;

    private @Nullable R response;

    CountedCall(
        ServerCall<Q, R> call,
        MethodCounters counters,
        SlowRequestLog slowRequests,
        ClientTraffic traffic) {
      super(call);
      this.traffic = traffic;
      this.counters = counters;
      this.slowRequests = slowRequests;
      this.isUnary = call.getMethodDescriptor().getType() == MethodType.UNARY;
    }

    void onRequest(Q message) {
      counters.received.increment();
      traffic.onReceived(message);
      if (isUnary) {
        request = message;
      }
    }

    @Override
    public void sendMessage(R message) {
      counters.sent.increment();
      traffic.onSent(message);
      if (isUnary) {
        response = message;
      }
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      countOutcome(status.getCode());
      super.close(status, trailers);
    }

    void countOutcome(Status.Code code) {
      if (!hasEnded.compareAndSet(false, true)) {
        return;
      }
      counters.handled[code.value()].increment();
      long nanos = System.nanoTime() - startNanos;
      if (counters.timer.isPresent()) {
        counters.timer.get().onCompleted(nanos);
      }
      if (counters.duration != null) {
        counters.duration.observe(nanos / 1e9);
      }
      if (isUnary) {
        reportIfSlow(code, nanos);
      }
    }

    private void reportIfSlow(Status.Code code, long nanos) {
      if (slowRequests.isCandidate(nanos)) {
        String method = getMethodDescriptor().getFullMethodName();
        slowRequests.onCompleted(
            new SlowRequestLog.Completed(method, getAttributes(), request, response, code), nanos);
      }
      request = null;
      response = null;
    }
  }

  private static String typeName(MethodType type) {
    return switch (type) {
      case UNARY -> "unary";
      case CLIENT_STREAMING -> "client_stream";
      case SERVER_STREAMING -> "server_stream";
      case BIDI_STREAMING, UNKNOWN -> "bidi_stream";
    };
  }

  /** Returns the code in Go's spelling, such as {@code InvalidArgument}, which existing alert rules use. */
  static String codeName(Status.Code code) {
    return switch (code) {
      case OK -> "OK";
      case CANCELLED -> "Canceled";
      default ->
          Arrays.stream(code.name().split("_"))
              .map(word -> word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT))
              .collect(Collectors.joining());
    };
  }
}
