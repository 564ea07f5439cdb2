package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import io.balsa.kv.watch.WatchHub;
import io.balsa.kv.watch.WatchSink;
import io.balsa.kv.watch.WatchStream;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;

/** A watch inside the member, which lasts until an event ends it. Thread-safe; the hub's thread calls the {@link WatchSink}. */
final class LocalWatch implements WatchSink {
  private final Queue<WatchCreateRequest> requests;
  private final BooleanSupplier isReady;
  private final BiPredicate<Event, ResponseHeader> onEvent;
  private final CompletableFuture<Optional<Event>> ended = new CompletableFuture<>();
  private final WatchStream stream;

  /**
   * @param isReady whether more events may be delivered
   * @param onEvent handles an event on the hub's thread, and returns whether it is the last one
   */
  LocalWatch(
      WatchHub hub,
      List<WatchCreateRequest> requests,
      BooleanSupplier isReady,
      BiPredicate<Event, ResponseHeader> onEvent) {
    this.requests = new ArrayDeque<>(requests);
    this.isReady = isReady;
    this.onEvent = onEvent;
    this.stream = hub.newStream(this);
  }

  /** Returns a watch that ends when one of the keys is deleted. */
  static LocalWatch ofDeletion(WatchHub hub, List<ByteString> keys, long fromRevision) {
    var deletions =
        WatchCreateRequest.newBuilder().setStartRevision(fromRevision).addFilters(FilterType.NOPUT);
    var requests = keys.stream().map(key -> deletions.setKey(key).build()).toList();
    return new LocalWatch(hub, requests, () -> true, (event, header) -> true);
  }

  /**
   * Opens the watch, and completes with its last event; empty if its start revision is compacted, so that the caller must
   * read the keys again. Fails with SERVER_STOPPED when the member stops, and with REQUEST_CANCELED after {@link #cancel}.
   * Fails with TOO_MANY_REQUESTS if the hub has no memory for the watch, because an immediate retry would spin.
   */
  CompletableFuture<Optional<Event>> open() {
    stream.open();
    return ended;
  }

  /** Continues the delivery of events after {@link #isReady} has returned false. */
  void onReady() {
    stream.onReady();
  }

  void cancel() {
    ended.completeExceptionally(KvError.REQUEST_CANCELED.exception());
    stream.onCancel();
  }

  @Override
  public boolean isReady() {
    return isReady.getAsBoolean();
  }

  @Override
  public void send(WatchResponse response) {
    if (response.getCanceled()) {
      stream.onCancel();
      if (response.getCompactRevision() == 0) {
        ended.completeExceptionally(new LimitException(Reason.TOO_MANY_WATCHES));
      } else {
        ended.complete(Optional.empty());
      }
    }
    for (Event event : response.getEventsList()) {
      if (!ended.isDone() && onEvent.test(event, response.getHeader())) {
        stream.onCancel();
        ended.complete(Optional.of(event));
      }
    }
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
    ended.completeExceptionally(error.exception());
  }
}
