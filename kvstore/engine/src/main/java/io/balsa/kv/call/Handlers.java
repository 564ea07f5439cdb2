package io.balsa.kv.call;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.rpc.CallException;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The handlers of a member's RPCs, which its features add before it serves calls. A handler must not block, because it
 * usually runs on an event loop. If it throws an exception, its call fails. Its types must be those in the {@code .proto}
 * file, but a response may also be an equivalent {@link io.balsa.kv.model.WireMessage}.
 */
@SuppressWarnings("unchecked") // Transports parse requests as the .proto file declares them.
public final class Handlers {
  private final Map<Rpc, BiConsumer<Message, DispatchedCall>> handlers = new EnumMap<>(Rpc.class);

  /** Adds a handler that returns its response. The future is cancelled if the call ends first. */
  public <Q extends Message> void unary(
      Rpc rpc, BiFunction<Q, Call, CompletableFuture<?>> handler) {
    add(rpc, rpc.isUnary(), (request, call) -> call.reply(handler.apply((Q) request, call)));
  }

  public <Q extends Message, R> void stream(Rpc rpc, BiConsumer<Q, StreamCall<R>> handler) {
    add(
        rpc,
        rpc.has(Rpc.Trait.STREAM),
        (request, call) -> handler.accept((Q) request, (StreamCall<R>) call));
  }

  /** Adds a handler that runs before the first request, and therefore before any permission is checked. */
  public <Q extends Message, R> void bidi(Rpc rpc, Consumer<BidiCall<Q, R>> handler) {
    add(rpc, rpc.has(Rpc.Trait.BIDI), (empty, call) -> handler.accept((BidiCall<Q, R>) call));
  }

  private void add(Rpc rpc, boolean hasRightKind, BiConsumer<Message, DispatchedCall> handler) {
    if (!hasRightKind || handlers.putIfAbsent(rpc, handler) != null) {
      throw new IllegalArgumentException(rpc + " has a handler already, or needs another kind");
    }
  }

  void run(Message request, DispatchedCall call) {
    BiConsumer<Message, DispatchedCall> handler = handlers.get(call.rpc());
    if (handler == null) {
      throw new CallException(Code.UNIMPLEMENTED, "Method not found: " + call.rpc().fullName());
    }
    handler.accept(request, call);
  }
}
