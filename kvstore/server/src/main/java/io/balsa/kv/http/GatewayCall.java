package io.balsa.kv.http;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.http.json.JsonResponses;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.CallStatus;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** A call over plain HTTP. The body contains the requests, and a stream has one response per line. */
final class GatewayCall extends JsonCall implements HttpExchange.BodyReader {
  private static final byte[] EMPTY_REQUEST = {'{', '}'};
  private static final CallStatus TIMED_OUT =
      new CallStatus(Code.DEADLINE_EXCEEDED, "context deadline exceeded");

  private final HttpExchange exchange;
  private @Nullable Future<?> deadline;
  private boolean hasBegun;
  private boolean hasAllInput;

  /** Completes when the handler has received all requests in the latest part of the body. */
  private CompletableFuture<Void> partConsumed = new CompletableFuture<>();

  /** The status with which the stream ends if its handler succeeds. */
  private CallStatus inputStatus = CallStatus.OK;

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
    if (!rpc.has(Rpc.Trait.BIDI)) {
      receive(exchange.body());
      receive(EMPTY_REQUEST); // Counts only if the body is empty.
    }
    start();
    var _ = exchange.clientDisconnected().thenRun(() -> run(this::end));
  }

  @Override
  public CompletableFuture<Void> onPart(byte[] json, boolean isLast) {
    CompletableFuture<Void> consumed = new CompletableFuture<>();
    run(() -> {
      if (isClosed()) {
        consumed.complete(null);
      } else {
        partConsumed = consumed;
        hasAllInput = isLast;
        receive(json);
      }
    });
    return consumed;
  }

  @Override
  public void onTooLarge(int bytesMax) {
    close(
        new CallStatus(Code.RESOURCE_EXHAUSTED, "a request is larger than " + bytesMax + " bytes"));
  }

  @Override
  void onInputConsumed() {
    partConsumed.complete(null);
    if (hasAllInput) {
      halfClose();
    }
  }

  /**
   * Ends only the request stream after an invalid request, as etcd does. Earlier requests get their responses, and watches
   * continue.
   */
  @Override
  void onInvalidLaterRequest(CallException invalid) {
    inputStatus = invalid.status();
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
  void finish(CallStatus outcome) {
    CallStatus status = outcome.isOk() ? inputStatus : outcome;
    if (rpc.isUnary() || !hasStarted()) {
      JsonGateway.reject(exchange, status);
      return;
    }
    begin(status);
    if (!status.isOk()) {
      var _ = exchange.write(JsonResponses.failureOfStream(status, alloc));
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
    partConsumed.complete(null);
    if (deadline != null) {
      deadline.cancel(false);
    }
  }
}
