package io.balsa.kv.server;

import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** An OpenTelemetry collector on loopback that keeps the encoded requests. Thread-safe. */
final class SpanCollector implements AutoCloseable {
  private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
          return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
          try {
            return message.readAllBytes();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  private final BlockingQueue<byte[]> requests = new LinkedBlockingQueue<>();
  private final Server server;

  SpanCollector() throws IOException {
    MethodDescriptor<byte[], byte[]> export =
        MethodDescriptor.newBuilder(BYTES, BYTES)
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(SERVICE + "/Export")
            .build();
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                ServerServiceDefinition.builder(SERVICE)
                    .addMethod(
                        export,
                        ServerCalls.asyncUnaryCall((request, observer) -> {
                          requests.add(request);
                          observer.onNext(new byte[0]);
                          observer.onCompleted();
                        }))
                    .build())
            .build()
            .start();
  }

  int port() {
    return server.getPort();
  }

  /** Returns all requests so far as one text, in which each byte is one character. */
  String received() {
    StringBuilder text = new StringBuilder();
    requests.forEach(request -> text.append(new String(request, StandardCharsets.ISO_8859_1)));
    return text.toString();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
