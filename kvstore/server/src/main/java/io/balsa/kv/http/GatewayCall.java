package io.balsa.kv.http;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.rpc.CallStatus;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** A call over plain HTTP/1.1. The body contains all requests, and a stream has one response per line. */
final class GatewayCall extends JsonCall {
  private static final byte[] EMPTY_REQUEST = {'{', '}'};
  private static final CallStatus TIMED_OUT =
      new CallStatus(Code.DEADLINE_EXCEEDED, "context deadline exceeded");

  private final HttpExchange exchange;
  private @Nullable Future<?> deadline;
  private boolean hasBegun;

  GatewayCall(JsonGateway gateway, JsonGateway.Route route, HttpExchange exchange) {
    super(gateway, route, exchange, GatewayMetadata.of(exchange.headers()));
    this.exchange = exchange;
  }

  void open(OptionalLong timeoutNanos) {
    if (timeoutNanos.equals(OptionalLong.of(0))) {
      closeWith(TIMED_OUT);
      return;
    }
    timeoutNanos.ifPresent(nanos -> deadline = exchange.schedule(nanos, () -> close(TIMED_OUT)));
    receive(exchange.body());
    if (!rpc.has(Rpc.Trait.BIDI)) {
      receive(EMPTY_REQUEST); // Counts only if the body is empty.
    }
    start();
    var unused = exchange.clientDisconnected().thenRun(() -> run(this::end));
  }

  @Override
  void onInputConsumed() {
    halfClose();
  }

  @Override
  CompletableFuture<Void> write(ByteBuf line) {
    begin(CallStatus.OK);
    return exchange.write(line);
  }

  @Override
  void respond(ByteBuf json) {
    exchange.respond(
        new HttpReply(HttpResponseStatus.OK, HttpReply.JSON, json), () -> run(this::end));
  }

  @Override
  void finish(CallStatus status) {
    if (rpc.isUnary()) {
      JsonGateway.reject(exchange, status);
      return;
    }
    begin(status);
    if (!status.isOk()) {
      var unused = exchange.write(JsonResponses.failureOfStream(status, alloc));
    }
    exchange.endStream();
  }

  private void begin(CallStatus status) {
    if (!hasBegun) {
      hasBegun = true;
      exchange.beginStream(JsonResponses.httpStatus(status), HttpReply.JSON);
    }
  }

  @Override
  void end() {
    super.end();
    if (deadline != null) {
      deadline.cancel(false);
    }
  }
}
