package io.balsa.kv.daemon.tracing;

import io.balsa.kv.call.CallObserver;
import io.balsa.kv.server.config.CallTracer;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a span for every gRPC call to an OpenTelemetry collector. Spans continue the client's trace (W3C header
 * {@code traceparent}). Thread-safe. Spans are dropped while the collector can't be reached.
 */
public final class CallTracing implements CallTracer {
  private static final Logger log = LoggerFactory.getLogger(CallTracing.class);
  private static final long CLOSE_SECONDS_MAX = 2;

  private final SdkTracerProvider spans;
  private final CallObserver observer;

  private CallTracing(SdkTracerProvider spans) {
    this.spans = spans;
    this.observer =
        new SpanRecorder(spans.get("io.balsa.kv"), W3CTraceContextPropagator.getInstance());
  }

  public static CallTracing start(TracingSettings settings) {
    AttributesBuilder identity = Attributes.builder().put("service.name", settings.serviceName());
    settings.instanceId().ifPresent(id -> identity.put("service.instance.id", id));
    OtlpGrpcSpanExporter exporter =
        OtlpGrpcSpanExporter.builder().setEndpoint("http://" + settings.collector()).build();
    double ratio = (double) settings.samplesPerMillion() / TracingSettings.SAMPLES_MAX;
    SdkTracerProvider spans =
        SdkTracerProvider.builder()
            .setResource(Resource.getDefault().merge(Resource.create(identity.build())))
            .setSampler(Sampler.parentBased(Sampler.traceIdRatioBased(ratio)))
            .addSpanProcessor(BatchSpanProcessor.builder(exporter).build())
            .build();
    log.info("tracing calls with OpenTelemetry: {}", settings);
    return new CallTracing(spans);
  }

  @Override
  public CallObserver observer() {
    return observer;
  }

  @Override
  public void close() {
    var _ = spans.shutdown().join(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
  }
}
