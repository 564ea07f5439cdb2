package io.balsa.kv.server.grpc;

import io.balsa.kv.http.HttpConnection;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.HandshakeLogger;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
import io.netty.util.AsciiString;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Lets gRPC and HTTP share a port, with and without TLS. Adds a {@link SocketInitializer} and a {@link PrefaceDetector}
 * to the pipeline, in front of gRPC's negotiation. Thread-safe.
 */
final class PortMultiplexer implements InternalProtocolNegotiator.ProtocolNegotiator {
  private final InternalProtocolNegotiator.ProtocolNegotiator grpc =
      InternalProtocolNegotiators.serverPlaintext();
  private final HandshakeLogger handshakes = new HandshakeLogger();
  private final Consumer<ChannelPipeline> http1;
  private final HttpStreams.Service http2;
  private final ClientLimits limits;
  private final OpenCalls calls;
  private final ReceiveWindows windows;
  private final ConnectionGate gate;

  PortMultiplexer(
      HttpHandler http,
      int bodyBytesMax,
      ClientLimits limits,
      OpenCalls calls,
      ConnectionGate gate) {
    MemoryBudget requests = limits.memory().requests();
    this.http1 = pipeline -> HttpConnection.addTo(pipeline, http, bodyBytesMax, requests);
    this.http2 =
        new HttpStreams.Service(
            pipeline -> HttpConnection.addToStream(pipeline, http, bodyBytesMax, requests),
            new Semaphore(limits.waitingRequestsMax()));
    this.limits = limits;
    this.calls = calls;
    this.windows = new ReceiveWindows(requests.bytesMax(), System::nanoTime);
    this.gate = gate;
  }

  @Override
  public AsciiString scheme() {
    return grpc.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
    CallGuard.install(handler, limits, calls, windows, http2);
    return new SocketInitializer(
        handshakes,
        limits.unsentBytesMax(),
        new PrefaceDetector(grpc.newHandler(handler), http1, gate));
  }

  @Override
  public void close() {
    grpc.close();
  }
}
