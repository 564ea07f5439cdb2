package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.PayloadBytes;
import io.balsa.raft.transport.netty.wire.proto.WireRequest;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The requests to one peer that have no result yet. {@link #add} is thread-safe; the rest runs on the event loop. */
final class OutboundRequests {
  static final int REQUESTS_MAX = 4096;
  static final int BYTES_MAX = 8 << 20;

  /** The size limit of a frame with a request or a response. */
  static final int FRAME_BYTES_MAX = RequestHandler.BYTES_MAX + 64;

  private record Request(WireRequest wire, CompletableFuture<Bytes> response) {}

  private final EventLoop loop;
  private final Semaphore freeBytes = new Semaphore(BYTES_MAX);
  private final Map<Long, Request> unsent = new LinkedHashMap<>();
  private final Map<Long, Request> sent = new HashMap<>();
  private long lastId;

  OutboundRequests(EventLoop loop) {
    this.loop = loop;
  }

  static CompletableFuture<Bytes> notSent(String reason) {
    return CompletableFuture.failedFuture(new RequestFailedException(reason, false));
  }

  /**
   * Queues a request, and returns the future of its response. The future fails at once if a limit is exceeded.
   *
   * @param onQueued runs on the event loop when the request is ready for {@link #writeTo}
   */
  CompletableFuture<Bytes> add(Bytes body, Duration timeout, Runnable onQueued) {
    if (body.size() > RequestHandler.BYTES_MAX) {
      return notSent("the request is larger than " + RequestHandler.BYTES_MAX + " bytes");
    }
    int bytes = Math.max(body.size(), BYTES_MAX / REQUESTS_MAX);
    if (!freeBytes.tryAcquire(bytes)) {
      return notSent("too many requests are in flight");
    }
    CompletableFuture<Bytes> response = new CompletableFuture<>();
    try {
      loop.execute(() -> {
        enqueue(body, timeout, response);
        onQueued.run();
      });
    } catch (RejectedExecutionException e) {
      response.completeExceptionally(new RequestFailedException("the transport is closed", false));
    }
    // The caller gets a separate future, because cancelling it must not affect the accounting.
    CompletableFuture<Bytes> result = new CompletableFuture<>();
    var _ =
        response.whenComplete((value, failure) -> {
          freeBytes.release(bytes);
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }

  private void enqueue(Bytes body, Duration timeout, CompletableFuture<Bytes> response) {
    long id = ++lastId;
    long millis = timeout.toMillis();
    var wire =
        WireRequest.newBuilder()
            .setId(id)
            .setTimeoutMillis(millis)
            .setBody(PayloadBytes.toWire(body));
    unsent.put(id, new Request(wire.build(), response));
    var deadline =
        loop.schedule(
            () -> fail(id, "no response within " + millis + " ms"), millis, TimeUnit.MILLISECONDS);
    var _ = response.whenComplete((value, failure) -> deadline.cancel(false));
  }

  void writeTo(Channel channel) {
    while (!unsent.isEmpty() && channel.isWritable()) {
      Request next = unsent.values().iterator().next();
      unsent.remove(next.wire.getId());
      sent.put(next.wire.getId(), next);
      channel
          .writeAndFlush(FrameLayout.frame(channel.alloc(), FrameType.REQUEST, next.wire))
          .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
  }

  void onResponse(WireResponse wire) {
    Request request = sent.remove(wire.getId());
    if (request == null) {
      return; // It has timed out.
    }
    if (wire.hasBody()) {
      request.response.complete(PayloadBytes.fromWire(wire.getBody()));
    } else {
      request.response.completeExceptionally(
          new RequestFailedException(wire.getFailure(), !wire.getRefused()));
    }
  }

  void failAll(String reason) {
    List.copyOf(sent.keySet()).forEach(id -> fail(id, reason));
    List.copyOf(unsent.keySet()).forEach(id -> fail(id, reason));
  }

  private void fail(long id, String reason) {
    boolean wasSent = sent.containsKey(id);
    Request request = (wasSent ? sent : unsent).remove(id);
    if (request != null) {
      request.response.completeExceptionally(new RequestFailedException(reason, wasSent));
    }
  }
}
