package io.balsa.kv.client;

import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Watch} from which a thread takes the responses of the API: events, progress notifications and the cancellation.
 * After the last response, the methods throw the {@link io.grpc.StatusRuntimeException} that has ended it. Thread-safe.
 */
public final class WatchQueue implements AutoCloseable {
  /**
   * The maximum total encoded size of the queued responses; a larger response is queued alone. Further responses wait in the
   * store.
   */
  private static final int BYTES_MAX = 512 << 10;

  /** The maximum number of queued responses. It limits the responses per round trip of a reader that forwards them in batches. */
  private static final int RESPONSES_MAX = 512;

  /** The responses that the reader hasn't taken yet. An empty element marks the end of the watch. */
  private final BlockingQueue<Optional<WatchResponse>> responses = new LinkedBlockingQueue<>();

  private final Semaphore room = new Semaphore(BYTES_MAX);
  private final Watch watch;
  private volatile Status end = Status.CANCELLED;

  WatchQueue(ClusterChannel channel, WatchCreateRequest create) {
    watch = new Watch(channel, create, (source, response) -> add(response));
    var _ = watch.ended().whenComplete((closed, failure) -> onEnd(failure));
  }

  Watch watch() {
    return watch;
  }

  private void add(WatchResponse response) {
    if (watch.hasEnded()) {
      return;
    }
    room.acquireUninterruptibly(cost(response));
    responses.add(Optional.of(response));
  }

  private static int cost(WatchResponse response) {
    return Math.min(BYTES_MAX, Math.max(BYTES_MAX / RESPONSES_MAX, response.getSerializedSize()));
  }

  private void onEnd(@Nullable Throwable failure) {
    if (failure != null) {
      end = Status.fromThrowable(failure);
    }
    responses.add(Optional.empty());
    room.release(BYTES_MAX);
  }

  /** Waits for the next response. */
  public WatchResponse take() throws InterruptedException {
    return unpack(responses.take());
  }

  /** Returns the next response; null if none arrives in time. */
  public @Nullable WatchResponse poll(Duration timeout) throws InterruptedException {
    Optional<WatchResponse> next = responses.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
    return next == null ? null : unpack(next);
  }

  private WatchResponse unpack(Optional<WatchResponse> next) {
    if (next.isEmpty()) {
      responses.add(next);
      throw end.asRuntimeException();
    }
    room.release(cost(next.get()));
    return next.get();
  }

  /**
   * Asks for a response with the current revision. The member sends it when it has sent all earlier events. The request
   * is lost if the watch reconnects, so repeat it when {@link #poll} returns null. Responses with later revisions may follow.
   */
  public void requestProgress() {
    watch.send(
        WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
  }

  @Override
  public void close() {
    watch.close();
  }
}
