package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.process.Await;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/**
 * Watches the deletion of {@link NumberedKeys} in one revision, and checks each event when it arrives. If its stream fails, the
 * watcher requests the revision again from the next member. Only a watch without {@code fragment} may be refused.
 */
final class DeletionWatcher {
  private final Testbed testbed;
  private final NumberedKeys keys;
  private final WatchCreateRequest request;
  private final Future<?> finished;
  private volatile int received;
  private volatile String result = "";
  private long revision;
  private int streams;
  private MemberCalls next;

  /** @param request must start after the last write of the keys */
  DeletionWatcher(
      Testbed testbed, MemberCalls first, NumberedKeys keys, WatchCreateRequest request) {
    this.testbed = testbed;
    this.keys = keys;
    this.request = request;
    this.next = first;
    this.finished =
        testbed.start(
            "watch", () -> result = testbed.retry("watch the deletion", () -> next, this::watch));
  }

  /** Returns the number of events on the current stream. */
  int received() {
    return received;
  }

  /** Waits for the last event or a refusal, and returns a summary. */
  String await() {
    Await.done(finished);
    return result;
  }

  private String watch(MemberCalls member) {
    next = testbed.after(member);
    received = 0;
    streams++;
    Responses responses = new Responses();
    StreamObserver<WatchRequest> requests = testbed.patient(member.watch()).watch(responses);
    try {
      requests.onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
      return Await.done(responses.summary)
          + " from "
          + member.member().name()
          + " on stream "
          + streams;
    } finally {
      requests.onError(Status.CANCELLED.asException());
    }
  }

  /** Checks a response of the watch. Returns a summary of the outcome if it is the last response, otherwise empty. */
  private Optional<String> check(WatchResponse response) {
    if (response.getCanceled()) {
      String reason = response.getCancelReason();
      if (reason.contains("invalid auth token")) {
        throw Status.UNAUTHENTICATED.withDescription(reason).asRuntimeException();
      }
      Testbed.require(
          !request.getFragment() && !reason.isEmpty(),
          "cancelled after %d events with the reason '%s'",
          received,
          reason);
      return Optional.of("a cancellation");
    }
    if (response.getEventsCount() == 0) {
      return Optional.empty();
    }
    int number = received;
    for (Event event : response.getEventsList()) {
      check(event, number++);
    }
    received = number;
    Testbed.require(request.getFragment() || !response.getFragment(), "an unrequested fragment");
    Testbed.require(
        response.getFragment() == (number < keys.count()),
        "fragment is %s after %d of %d events",
        response.getFragment(),
        number,
        keys.count());
    return response.getFragment() ? Optional.empty() : Optional.of(number + " events");
  }

  private void check(Event event, int number) {
    if (revision == 0) {
      revision = event.getKv().getModRevision();
    }
    Testbed.require(
        number < keys.count()
            && event.getType() == Event.EventType.DELETE
            && event.getKv().getModRevision() == revision
            && event.getKv().getKey().equals(keys.key(number))
            && event.hasPrevKv() == request.getPrevKv()
            && (!event.hasPrevKv() || event.getPrevKv().getValue().equals(keys.value(number))),
        "expected the deletion of key %d in revision %d, but received %.300s",
        number,
        revision,
        event);
  }

  private final class Responses implements StreamObserver<WatchResponse> {
    private final CompletableFuture<String> summary = new CompletableFuture<>();

    @Override
    public void onNext(WatchResponse response) {
      try {
        check(response).ifPresent(summary::complete);
      } catch (RuntimeException e) {
        summary.completeExceptionally(e);
      }
    }

    @Override
    public void onError(Throwable error) {
      summary.completeExceptionally(error);
    }

    @Override
    public void onCompleted() {
      onError(Status.UNAVAILABLE.withDescription("the stream ended").asRuntimeException());
    }
  }
}
