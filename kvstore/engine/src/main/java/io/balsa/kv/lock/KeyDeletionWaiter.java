package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.watch.WatchHub;
import io.balsa.kv.watch.WatchSink;
import io.balsa.kv.watch.WatchStream;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/** Watches several keys until one of them is deleted. Thread-safe; the hub's thread calls the {@link WatchSink}. */
final class KeyDeletionWaiter implements WatchSink {
  private final Queue<WatchCreateRequest> requests = new ArrayDeque<>();
  private final CompletableFuture<Void> deletion = new CompletableFuture<>();
  private final WatchStream stream;

  static KeyDeletionWaiter start(WatchHub hub, List<ByteString> keys, long fromRevision) {
    KeyDeletionWaiter waiter = new KeyDeletionWaiter(hub, keys, fromRevision);
    waiter.stream.open();
    return waiter;
  }

  private KeyDeletionWaiter(WatchHub hub, List<ByteString> keys, long fromRevision) {
    for (ByteString key : keys) {
      requests.add(
          WatchCreateRequest.newBuilder()
              .setKey(key)
              .setStartRevision(fromRevision)
              .addFilters(FilterType.NOPUT)
              .build());
    }
    this.stream = hub.newStream(this);
  }

  /**
   * Completes on the hub's thread when one of the keys is deleted or the hub cancels a watch. The caller must read the
   * keys to find out whether one was deleted. Fails with SERVER_STOPPED when the member stops, and with
   * REQUEST_CANCELED after {@link #cancel}.
   */
  CompletableFuture<Void> deletion() {
    return deletion;
  }

  void cancel() {
    deletion.completeExceptionally(KvError.REQUEST_CANCELED.exception());
    stream.onCancel();
  }

  @Override
  public boolean isReady() {
    return true; // This sink is always ready, because it doesn't buffer responses.
  }

  /**
   * Ends the wait when a key is deleted, or when the hub cancels a watch whose start revision is compacted. Fails if the
   * hub refuses a watch, because reading the keys and watching them again would use the processor until it has memory.
   */
  @Override
  public void send(WatchResponse response) {
    if (isRefusal(response)) {
      stream.onCancel();
      deletion.completeExceptionally(KvError.TOO_MANY_REQUESTS.exception());
    } else if (response.getEventsCount() > 0 || response.getCanceled()) {
      stream.onCancel();
      deletion.complete(null);
    }
  }

  /** Whether the hub has refused to open a watch. */
  static boolean isRefusal(WatchResponse response) {
    return response.getCanceled() && response.getCompactRevision() == 0;
  }

  @Override
  public void pullRequest() {
    WatchCreateRequest next = requests.poll();
    if (next != null) {
      stream.onRequest(WatchRequest.newBuilder().setCreateRequest(next).build());
    }
  }

  @Override
  public void fail(KvError error) {
    deletion.completeExceptionally(error.exception());
  }
}
