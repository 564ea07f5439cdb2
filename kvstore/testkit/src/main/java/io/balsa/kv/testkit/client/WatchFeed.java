package io.balsa.kv.testkit.client;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The events of one watch, in order. Not thread-safe. */
public final class WatchFeed implements AutoCloseable {
  private final Queue<Event> events = new ArrayDeque<>();
  private final BlockingClientCall<WatchRequest, WatchResponse> call;

  /** Returns when the member has created the watch. */
  WatchFeed(WatchGrpc.WatchBlockingV2Stub stub, WatchCreateRequest create, Duration timeout) {
    call = stub.watch();
    try {
      Await.result(() -> call.write(WatchRequest.newBuilder().setCreateRequest(create).build()));
    } catch (StatusException e) {
      throw e.getStatus().asRuntimeException();
    }
    receive(timeout);
  }

  /** Returns the next event. Throws if the watch has ended, or if the member is silent for the timeout. */
  public Event next(Duration timeout) {
    while (events.isEmpty()) {
      receive(timeout);
    }
    return events.remove();
  }

  private void receive(Duration timeout) {
    try {
      WatchResponse response = call.read(timeout.toNanos(), TimeUnit.NANOSECONDS);
      if (response == null || response.getCanceled()) {
        throw new HarnessException("the member ended the watch");
      }
      events.addAll(response.getEventsList());
    } catch (StatusException | TimeoutException e) {
      throw new HarnessException("the watch received no response: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new HarnessException("interrupted", e);
    }
  }

  @Override
  public void close() {
    call.cancel("the watch is no longer needed", null); // A half-close wouldn't end the watch.
  }
}
