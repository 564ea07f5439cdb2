package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.kv.AsyncCall;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.util.function.Consumer;

/** The watch of one resource by one API server, with progress notifications. */
final class ResourceWatch {
  private final ClientCall<WatchRequest, WatchMessage> call;
  private final Consumer<WatchMessage> onMessage;
  private final Consumer<String> onFailure;
  private boolean isClosed;

  ResourceWatch(
      ManagedChannel channel,
      WatchCreateRequest.Builder request,
      Consumer<WatchMessage> onMessage,
      Consumer<String> onFailure) {
    this.onMessage = onMessage;
    this.onFailure = onFailure;
    this.call = AsyncCall.open(channel, WatchMessage.WATCH, this::received, this::ended);
    call.sendMessage(
        WatchRequest.newBuilder().setCreateRequest(request.setProgressNotify(true)).build());
  }

  /** Asks for the store's revision, as API servers do before they answer a consistent read from their cache. */
  void requestProgress() {
    call.sendMessage(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }

  void close() {
    isClosed = true;
    call.cancel("the watch is no longer needed", null);
  }

  private void received(WatchMessage message) {
    if (message.isCanceled()) {
      onFailure.accept("a watch was cancelled");
    } else {
      onMessage.accept(message);
    }
  }

  private void ended(Status status) {
    if (!isClosed) {
      onFailure.accept("a watch ended: " + StoreCalls.text(status));
    }
  }
}
