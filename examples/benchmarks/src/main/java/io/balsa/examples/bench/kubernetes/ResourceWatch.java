package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.function.Consumer;

/** The watch of one resource by one API server, with previous values and progress notifications. */
final class ResourceWatch extends ClientCall.Listener<WatchMessage> {
  private final ClientCall<WatchRequest, WatchMessage> call;
  private final Consumer<WatchMessage> onMessage;
  private final Consumer<String> onFailure;
  private boolean isClosed;

  private ResourceWatch(
      ClientCall<WatchRequest, WatchMessage> call,
      Consumer<WatchMessage> onMessage,
      Consumer<String> onFailure) {
    this.call = call;
    this.onMessage = onMessage;
    this.onFailure = onFailure;
  }

  /** @param startRevision the revision of the first event, or 0 for the next one */
  static ResourceWatch open(
      ManagedChannel channel,
      ByteString prefix,
      long startRevision,
      Consumer<WatchMessage> onMessage,
      Consumer<String> onFailure) {
    ClientCall<WatchRequest, WatchMessage> call =
        channel.newCall(WatchMessage.WATCH, CallOptions.DEFAULT);
    ResourceWatch stream = new ResourceWatch(call, onMessage, onFailure);
    call.start(stream, new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(prefix)
                    .setRangeEnd(Resource.end(prefix))
                    .setStartRevision(startRevision)
                    .setPrevKv(true)
                    .setProgressNotify(true))
            .build());
    return stream;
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

  @Override
  public void onMessage(WatchMessage message) {
    if (message.isCanceled()) {
      onFailure.accept("a watch was cancelled");
    } else {
      onMessage.accept(message);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    if (!isClosed) {
      onFailure.accept("a watch ended: " + StoreCalls.text(status));
    }
  }
}
