package io.balsa.kv.http;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.balsa.kv.rpc.MemoryBudget;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Translates an HTTP request into a gRPC call. Runs on the gateway's threads; the events of a call are serialized. For
 * back-pressure, the gateway parses the next request only when the service can accept it, and asks the service for the
 * next response only when the socket has accepted the previous one.
 */
final class GatewayCall extends ClientCall.Listener<Message> {
  private final HttpExchange exchange;
  private final GatewayMethod method;
  private final int messageBytesMax;
  private final JsonBody body;
  private final ClientCall<Message, Message> call;
  private final MemoryBudget.Reservation memory;

  private Optional<Message> nextRequest = Optional.empty();
  private boolean allSent;

  /** The received response, if the method has a single response. */
  private @Nullable Message response;

  private boolean hasBegun;

  /** The error for an invalid request in the body, if the error was detected after the start of the call. */
  private @Nullable Status invalidRequest;

  /** @param memory the memory for the response; closed when the response has been sent */
  GatewayCall(
      HttpExchange exchange,
      GatewayMethod method,
      Channel channel,
      CallOptions options,
      int messageBytesMax,
      MemoryBudget.Reservation memory) {
    this.exchange = exchange;
    this.method = method;
    this.messageBytesMax = messageBytesMax;
    this.body = new JsonBody(exchange.body(), method.prototype());
    this.memory = memory;
    this.call = channel.newCall(method.descriptor(), options);
  }

  /** Starts the call, or responds with an error if the first request is invalid. */
  void start(Metadata metadata) {
    Status first = parseNext();
    if (!first.isOk()) {
      fail(first);
      return;
    }
    GatewayContext.attach(metadata, memory);
    call.start(this, metadata);
    if (method.hasSingleRequest()) {
      call.sendMessage(nextRequest.orElse(method.prototype()));
      call.halfClose();
    }
    // With a request for only one response, an invalid second response wouldn't be detected.
    call.request(method.hasSingleResponse() ? 2 : 1);
    // The client may have disconnected already. A canceled call throws when a request is sent.
    var unused =
        exchange.clientDisconnected().thenRun(() -> call.cancel("client disconnected", null));
  }

  private Status parseNext() {
    try {
      nextRequest = body.next();
    } catch (InvalidProtocolBufferException e) {
      return Status.INVALID_ARGUMENT.withDescription(e.getMessage());
    }
    int bytes = nextRequest.map(Message::getSerializedSize).orElse(0);
    return bytes <= messageBytesMax
        ? Status.OK
        : Status.RESOURCE_EXHAUSTED.withDescription(
            "grpc: received message larger than max (%d vs. %d)".formatted(bytes, messageBytesMax));
  }

  /** Sends the remaining requests while the service accepts them. gRPC calls this method only for client streams. */
  @Override
  public void onReady() {
    while (nextRequest.isPresent() && call.isReady()) {
      call.sendMessage(nextRequest.get());
      Status next = parseNext();
      if (!next.isOk()) {
        invalidRequest = next;
        call.cancel("invalid request in the body", null);
        return;
      }
    }
    if (nextRequest.isEmpty() && !allSent) {
      allSent = true;
      call.halfClose();
    }
  }

  @Override
  public void onMessage(Message message) {
    if (method.hasSingleResponse()) {
      response = message;
      return;
    }
    begin(Status.OK);
    var unused =
        exchange
            .write(JsonResponses.ofStream(message, exchange.alloc()))
            .whenComplete(
                (written, failure) -> {
                  if (failure == null) {
                    call.request(1);
                  } else {
                    call.cancel("client disconnected", failure);
                  }
                });
  }

  @Override
  public void onClose(Status callStatus, Metadata trailers) {
    Status status = invalidRequest == null ? callStatus : invalidRequest;
    if (!status.isOk()) {
      fail(status);
    } else if (method.hasSingleResponse()) {
      Message single = response == null ? method.prototype() : response;
      ByteBuf body = JsonResponses.single(single, exchange.alloc());
      response = null;
      memory.set(body.capacity());
      exchange.respond(json(Status.OK, body), memory::close);
    } else {
      begin(Status.OK);
      exchange.endStream();
      memory.close();
    }
  }

  private void fail(Status status) {
    memory.close();
    if (method.hasSingleResponse()) {
      exchange.respond(json(status, JsonResponses.failure(status, exchange.alloc())));
      return;
    }
    begin(status);
    var unused = exchange.write(JsonResponses.failureOfStream(status, exchange.alloc()));
    exchange.endStream();
  }

  private void begin(Status status) {
    if (!hasBegun) {
      hasBegun = true;
      exchange.beginStream(JsonResponses.httpStatus(status), HttpReply.JSON);
    }
  }

  private static HttpReply json(Status status, ByteBuf body) {
    return new HttpReply(JsonResponses.httpStatus(status), HttpReply.JSON, body);
  }
}
