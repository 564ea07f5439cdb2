package io.balsa.raft.server.client;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.session.EventSink.Published;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One subscription, with its callbacks. {@code GroupEvents} documents their guarantees. Thread-safe. */
public final class Subscriber {
  private static final Logger log = LoggerFactory.getLogger(Subscriber.class);

  /** The pause after a failure grows, because a query that always fails may be expensive. */
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  final Filter filter;
  final Optional<Bytes> query;
  final Callbacks.Mailbox mailbox;

  /** The log index through which events have been queued for this subscriber. Guarded by the monitor of the {@link EventStream}. */
  long index;

  private final EventStream stream;
  private final Consumer<Bytes> onState;
  private final Consumer<Published> onEvent;
  private final CompletableFuture<Void> started = new CompletableFuture<>();
  private volatile @Nullable Throwable failure;

  /** The failures since the last success. Only callbacks use it. */
  private int retries;

  Subscriber(
      EventStream stream,
      Filter filter,
      Optional<Bytes> query,
      Consumer<Bytes> onState,
      Consumer<Published> onEvent) {
    this.stream = stream;
    this.filter = filter;
    this.query = query;
    this.onState = onState;
    this.onEvent = onEvent;
    this.mailbox = stream.callbacks.new Mailbox(() -> stream.read(this));
  }

  public CompletableFuture<Void> started() {
    return started.copy();
  }

  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /** Ends the subscription, without waiting for a running callback. Idempotent. */
  public void close() {
    end(new CancellationException("the subscription, or its client, is closed"));
  }

  private void end(Throwable cause) {
    mailbox.close();
    stream.remove(this);
    started.completeExceptionally(cause);
  }

  void deliver(Bytes state) {
    call(() -> {
      onState.accept(state);
      failure = null;
      retries = 0;
      started.complete(null);
    });
  }

  void deliver(List<Published> events, long afterIndex) {
    call(() -> {
      for (Published event : events) {
        if (event.index() > afterIndex && mailbox.isOpen()) {
          onEvent.accept(event);
        }
      }
    });
  }

  private void call(Runnable callback) {
    try {
      callback.run();
    } catch (RuntimeException e) {
      onFailure(e);
    } catch (Error e) {
      onFailure(e);
      throw e;
    }
  }

  /**
   * Handles an exception of a callback or of the query: restarts the subscriber after a pause. A subscriber that has never
   * started is closed instead, because the cause is then most likely a programming error.
   */
  void onFailure(Throwable cause) {
    if (mailbox.isClosed()) {
      return;
    }
    failure = cause;
    if (started.isDone()) {
      Duration pause = BACKOFF.pause(retries++);
      log.error(
          "a subscriber of {} has failed, and starts again in {} s",
          stream.group,
          pause.toSeconds(),
          cause);
      mailbox.suspend(() -> stream.readAfter(pause, this));
    } else {
      log.error("a subscriber of {} has failed at its start, and is closed", stream.group, cause);
      end(cause);
    }
  }
}
