package io.balsa.examples.chaos.watch;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.process.Await;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.LongSupplier;

/** The stream of one watch session. Records the responses until the session ends or is closed. Thread-safe. */
public final class WatchCall implements AutoCloseable {
  private final Responses responses;
  private final StreamObserver<WatchRequest> requests;

  private WatchCall(Responses responses, StreamObserver<WatchRequest> requests) {
    this.responses = responses;
    this.requests = requests;
  }

  /** Starts the session on its member. */
  public static WatchCall open(MemberCalls member, WatchSession session, LongSupplier clock) {
    member.reconnect();
    Responses responses = new Responses(session, clock);
    StreamObserver<WatchRequest> requests = member.watch().watch(responses);
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(session.range().request(session.startRevision()))
            .build());
    return new WatchCall(responses, requests);
  }

  /** Waits until the member has ended the session. Returns false if that takes longer. */
  public boolean awaitEnd(Duration timeout) {
    return Await.opens(responses.ended, timeout);
  }

  /** Returns the time of the last response on the given clock. */
  long lastResponseNanos() {
    return responses.lastResponseNanos;
  }

  /** Stops recording and cancels the stream. Later events are ignored, because the next session receives them again. */
  @Override
  public void close() {
    if (responses.stopRecording()) {
      requests.onError(Status.CANCELLED.asException()); // A half-close wouldn't end the watch.
    }
  }

  /** Records the responses until the session ends. */
  private static final class Responses implements StreamObserver<WatchResponse> {
    private final WatchSession session;
    private final LongSupplier clock;
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile long lastResponseNanos;

    /** Whether the recording has ended. Guarded by this. */
    private boolean stopped;

    Responses(WatchSession session, LongSupplier clock) {
      this.session = session;
      this.clock = clock;
      this.lastResponseNanos = clock.getAsLong();
    }

    /** Returns false if the session had already ended. */
    synchronized boolean stopRecording() {
      boolean isFirst = !stopped;
      stopped = true;
      return isFirst;
    }

    @Override
    public synchronized void onNext(WatchResponse response) {
      if (stopped) {
        return;
      }
      lastResponseNanos = clock.getAsLong();
      RecordedWatchResponse recorded =
          new RecordedWatchResponse(
              lastResponseNanos,
              response.getHeader().getRevision(),
              response.getCreated(),
              response.getCanceled(),
              response.getCompactRevision(),
              response.getEventsList().stream().map(KvEvent::of).toList());
      session.add(recorded);
      if (recorded.cancelled()) {
        ended.countDown();
      }
    }

    @Override
    public void onError(Throwable error) {
      stopRecording();
      ended.countDown();
    }

    @Override
    public void onCompleted() {
      stopRecording();
      ended.countDown();
    }
  }
}
