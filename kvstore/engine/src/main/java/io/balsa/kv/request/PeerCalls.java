package io.balsa.kv.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.proto.peer.PeerRequest;
import io.balsa.kv.proto.peer.PeerResponse;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeNames;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Calls {@linkplain PeerMethod methods} of other members over the peer connection, and answers their calls.
 * Thread-safe. Handlers and callbacks run on the transport's thread and must not block.
 */
public final class PeerCalls {
  private final PeerNetwork network;
  private final Map<String, Handler<ByteString, ? extends Message>> handlers =
      new ConcurrentHashMap<>();

  /** Answers a call. The future is cancelled when the other member no longer waits. */
  @FunctionalInterface
  public interface Handler<Q, R> {
    /** @param caller the user whom the other member has authenticated; the handler checks the user's permissions */
    CompletableFuture<R> handle(Q request, @Nullable Caller caller);
  }

  public PeerCalls(PeerNetwork network) {
    this.network = network;
    network.serve(this::answer);
  }

  public NodeNames names() {
    return network.names();
  }

  /** Answers the calls of a method from now on. Earlier calls fail with UNAVAILABLE. */
  public <Q extends Message, R extends Message> void serve(
      PeerMethod<Q, R> method, Handler<Q, R> handler) {
    Handler<ByteString, R> parsing =
        (body, caller) -> handler.handle(parse(method.requests(), body), caller);
    handlers.put(method.name(), parsing);
  }

  /**
   * Calls a method once. The future fails with a {@link CallException} if the member returns an error,
   * and with a {@link io.balsa.kv.model.NoResponseException} if no response arrives.
   */
  public <Q extends Message, R extends Message> CompletableFuture<R> call(
      NodeId member,
      PeerMethod<Q, R> method,
      Q request,
      @Nullable Caller caller,
      Duration timeout) {
    PeerRequest.Builder envelope =
        PeerRequest.newBuilder().setMethod(method.name()).setBody(request.toByteString());
    if (caller != null) {
      envelope.setCaller(caller);
    }
    return network
        .request(member, Bytes.wrap(envelope.build().toByteArray()), timeout)
        .thenApply(response -> parse(method.responses(), bodyOf(response)));
  }

  private static ByteString bodyOf(Bytes encoded) {
    PeerResponse response = parse(PeerResponse.parser(), encoded.readWith(ByteString::copyFrom));
    if (response.getCode() != 0) {
      throw new CallException(Code.of(response.getCode()), response.getError());
    }
    return response.getBody();
  }

  private CompletableFuture<Bytes> answer(Bytes encoded) {
    CompletableFuture<? extends Message> result = dispatch(encoded);
    CompletableFuture<Bytes> response = result.handle(PeerCalls::encode);
    var _ = response.whenComplete((sent, cancelled) -> result.cancel(false));
    return response;
  }

  private CompletableFuture<? extends Message> dispatch(Bytes encoded) {
    try {
      PeerRequest request = parse(PeerRequest.parser(), encoded.readWith(ByteString::copyFrom));
      Handler<ByteString, ? extends Message> handler = handlers.get(request.getMethod());
      if (handler == null) {
        throw new CallException(
            Code.UNAVAILABLE,
            "the member is starting, or its version lacks " + request.getMethod());
      }
      return handler.handle(request.getBody(), request.hasCaller() ? request.getCaller() : null);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static Bytes encode(Message body, @Nullable Throwable failure) {
    PeerResponse.Builder response = PeerResponse.newBuilder();
    if (failure == null) {
      response.setBody(body.toByteString());
    } else {
      CallStatus status = CallStatus.of(failure);
      response.setCode(status.code().number()).setError(status.text());
    }
    return Bytes.wrap(response.build().toByteArray());
  }

  private static <T> T parse(Parser<T> parser, ByteString bytes) {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("another member has sent an invalid message", e);
    }
  }
}
