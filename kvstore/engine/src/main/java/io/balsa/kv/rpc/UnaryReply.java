package io.balsa.kv.rpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Sends the results of futures as responses to unary calls. */
public final class UnaryReply {

  private UnaryReply() {}

  /**
   * Sends the future's value, or the status of its failure. Cancels the future if the client cancels the call. Must be
   * called before the gRPC handler returns.
   */
  public static <T> void send(StreamObserver<T> observer, CompletableFuture<T> answer) {
    send(observer, answer, () -> {});
  }

  /**
   * Like {@link #send(StreamObserver, CompletableFuture)}, and runs an action when the call has ended: after the
   * transport has accepted the response, or after the client has cancelled the call.
   */
  static <T> void send(StreamObserver<T> observer, CompletableFuture<T> answer, Runnable onEnd) {
    Reply<T> reply = new Reply<>(observer, answer, onEnd);
    if (observer instanceof ServerCallStreamObserver<T> call) {
      call.setOnCancelHandler(reply);
      call.setOnCloseHandler(reply);
    }
    var unused = answer.whenComplete(reply);
  }

  /** The callbacks of a call, in a single object because every call needs them. */
  private static final class Reply<T> implements BiConsumer<T, Throwable>, Runnable {
    private final StreamObserver<T> observer;
    private final Runnable onEnd;

    /** Set to null when the call has ended, because gRPC may keep this object even longer. */
    private @Nullable CompletableFuture<T> answer;

    Reply(StreamObserver<T> observer, CompletableFuture<T> answer, Runnable onEnd) {
      this.observer = observer;
      this.answer = answer;
      this.onEnd = onEnd;
    }

    /** Called once, when the call has ended. Cancelling the future has no effect if the response was sent. */
    @Override
    public void run() {
      CompletableFuture<T> ended = answer;
      answer = null;
      if (ended != null) {
        ended.cancel(false);
      }
      onEnd.run();
    }

    @Override
    public void accept(T value, Throwable failure) {
      if (failure instanceof CancellationException) { // The client has cancelled the call.
        return;
      }
      if (failure != null) {
        observer.onError(GrpcErrors.of(failure));
      } else {
        observer.onNext(value);
        observer.onCompleted();
      }
    }
  }
}
