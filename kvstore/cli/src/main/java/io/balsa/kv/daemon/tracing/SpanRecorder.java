package io.balsa.kv.daemon.tracing;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.CallObserver;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.rpc.CallStatus;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.Set;

/**
 * Records a span for each call, named like those of etcd.
 *
 * <p>Balsa doesn't use OpenTelemetry's library for gRPC: if it is on the class path, it replaces gRPC's context storage in
 * the whole JVM, even if tracing is disabled. In programs that start each call in the callback of the previous one, the
 * contexts then form an endless chain.
 */
final class SpanRecorder implements CallObserver {
  /** The status codes that are errors of the server, according to OpenTelemetry's conventions for RPC. */
  private static final Set<Code> SERVER_ERRORS =
      EnumSet.of(
          Code.UNKNOWN,
          Code.DEADLINE_EXCEEDED,
          Code.UNIMPLEMENTED,
          Code.INTERNAL,
          Code.UNAVAILABLE,
          Code.DATA_LOSS);

  private static final TextMapGetter<CallTransport> HEADERS =
      (transport, name) -> transport == null ? null : transport.header(name);

  private final Tracer tracer;
  private final TextMapPropagator propagator;

  SpanRecorder(Tracer tracer, TextMapPropagator propagator) {
    this.tracer = tracer;
    this.propagator = propagator;
  }

  @Override
  public Events onStart(Rpc rpc, CallTransport transport) {
    Span span =
        tracer
            .spanBuilder(rpc.fullName())
            .setParent(propagator.extract(Context.root(), transport, HEADERS))
            .setSpanKind(SpanKind.SERVER)
            .setAttribute("rpc.system", "grpc")
            .setAttribute("rpc.service", rpc.service())
            .setAttribute("rpc.method", rpc.method())
            .startSpan();
    InetSocketAddress client = transport.connection().address();
    if (client != null) {
      span.setAttribute("network.peer.address", client.getHostString());
      span.setAttribute("network.peer.port", client.getPort());
    }
    return (status, nanos) -> end(span, status);
  }

  private static void end(Span span, CallStatus status) {
    span.setAttribute("rpc.grpc.status_code", status.code().number());
    if (SERVER_ERRORS.contains(status.code())) {
      span.setStatus(StatusCode.ERROR, status.text());
    }
    span.end();
  }
}
