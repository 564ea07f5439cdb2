package io.balsa.kv.http;

import io.balsa.kv.api.KvError;
import io.balsa.kv.request.InProcessChannel;
import io.balsa.kv.rpc.MemoryBudget;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.netty.handler.codec.http.HttpMethod;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Serves etcd's JSON API below {@code /v3/}, over HTTP/1.1 and WebSockets, by calling the gRPC services in-process.
 * Thread-safe.
 */
public final class JsonGateway implements HttpHandler, AutoCloseable {
  private static final String OLD_API = "/v3beta/";
  private static final String API = "/v3/";

  private final InProcessChannel services;
  private final Executor threads;
  private final int messageBytesMax;
  private final MemoryBudget responses;

  /** @param threads executor for parsing and writing JSON; the caller must close the gateway before the executor */
  public JsonGateway(
      List<ServerServiceDefinition> services,
      Executor threads,
      int messageBytesMax,
      MemoryBudget responses) {
    this.services = new InProcessChannel(services, List.of(new GatewayContext()), threads);
    this.threads = threads;
    this.messageBytesMax = messageBytesMax;
    this.responses = responses;
  }

  @Override
  public void handle(HttpExchange exchange) {
    Optional<GatewayMethod> method = GatewayRoutes.find(currentPath(exchange.path()));
    if (method.isEmpty()) {
      reject(exchange, Status.NOT_FOUND.withDescription("Not Found"));
    } else if (exchange.isWebSocketRequest()) {
      start(exchange, channel -> openWebSocket(exchange, method.get(), channel));
    } else if (!HttpMethod.POST.equals(exchange.method())) {
      reject(exchange, Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));
    } else {
      GatewayTimeout.options(exchange.headers())
          .ifPresentOrElse(
              options -> start(exchange, channel -> call(exchange, method.get(), channel, options)),
              () -> rejectTimeout(exchange));
    }
  }

  /** Starts a call on the gateway's threads, because opening the channel would block the event loop for too long. */
  private void start(HttpExchange exchange, Consumer<Channel> call) {
    try {
      threads.execute(() -> services.open().ifPresentOrElse(call, () -> rejectStopping(exchange)));
    } catch (RejectedExecutionException stopping) {
      rejectStopping(exchange);
    }
  }

  private void openWebSocket(HttpExchange exchange, GatewayMethod method, Channel channel) {
    exchange.openWebSocket(
        WebSocketCall.MESSAGE_BYTES_MAX,
        new WebSocketCall(
            method,
            GatewayContext.addClient(
                exchange.client(), GatewayMetadata.ofWebSocket(exchange.headers())),
            channel,
            threads,
            responses.open()));
  }

  private void call(
      HttpExchange exchange, GatewayMethod method, Channel channel, CallOptions options) {
    new GatewayCall(exchange, method, channel, options, messageBytesMax, responses.open())
        .start(GatewayContext.addClient(exchange.client(), GatewayMetadata.of(exchange.headers())));
  }

  private static void rejectStopping(HttpExchange exchange) {
    reject(exchange, Status.UNAVAILABLE.withDescription(KvError.SERVER_STOPPED.text()));
  }

  private static void rejectTimeout(HttpExchange exchange) {
    String timeout = exchange.headers().get(GatewayTimeout.HEADER);
    reject(exchange, Status.INVALID_ARGUMENT.withDescription("invalid grpc-timeout: " + timeout));
  }

  private static String currentPath(String path) {
    return path.startsWith(OLD_API) ? API + path.substring(OLD_API.length()) : path;
  }

  private static void reject(HttpExchange exchange, Status status) {
    exchange.respond(
        new HttpReply(
            JsonResponses.httpStatus(status),
            HttpReply.JSON,
            JsonResponses.failure(status, exchange.alloc())));
  }

  /** Cancels all calls in flight. */
  @Override
  public void close() {
    services.close();
  }
}
