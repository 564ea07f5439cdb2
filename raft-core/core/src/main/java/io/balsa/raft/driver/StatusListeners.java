package io.balsa.raft.driver;

import io.balsa.raft.protocol.CoreStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One group's status listeners. They are called on a pool that all groups of the host share, each listener by one
 * thread at a time. A listener that blocks doesn't delay the node, and delays other listeners only if all threads of
 * the pool are blocked. Thread-safe.
 */
final class StatusListeners {
  private static final Logger log = LoggerFactory.getLogger(StatusListeners.class);

  /** The maximum number of changes that wait for a listener. Beyond this limit, the oldest change is skipped. */
  private static final int PENDING_MAX = 100;

  private final String name;
  private final Executor threads;
  private final List<Subscription> subscriptions = new ArrayList<>();

  /** @param threads the pool that calls the listeners; see {@link HostContext#listeners} */
  StatusListeners(String name, Executor threads) {
    this.name = name;
    this.threads = threads;
  }

  /** Adds a listener, and notifies it of the current status. {@link #publish} doesn't repeat this notification. */
  synchronized void add(Consumer<CoreStatus> listener, Supplier<CoreStatus> current) {
    Subscription subscription = new Subscription(listener);
    subscriptions.add(subscription);
    subscription.publish(current.get());
  }

  /** Removes a listener, if it is registered. A call in progress continues, but the listener isn't called again. */
  synchronized void remove(Consumer<CoreStatus> listener) {
    for (Subscription subscription : subscriptions) {
      if (subscription.listener.equals(listener)) {
        subscriptions.remove(subscription);
        subscription.cancel();
        return;
      }
    }
  }

  synchronized void publish(CoreStatus status) {
    subscriptions.forEach(subscription -> subscription.publish(status));
  }

  private final class Subscription {
    final Consumer<CoreStatus> listener;

    /** Runs the calls of the listener one at a time. Contains one task for each pending status. */
    private final SerialQueue calls = new SerialQueue(threads, Integer.MAX_VALUE);

    private final Deque<CoreStatus> pending = new ArrayDeque<>(1);
    private @Nullable CoreStatus newest;

    Subscription(Consumer<CoreStatus> listener) {
      this.listener = listener;
    }

    /**
     * Queues a status, and schedules the listener's call. Schedules it outside the lock, or the woken thread would spin on the
     * lock.
     */
    void publish(CoreStatus status) {
      if (enqueue(status)) {
        calls.add(this::notifyListener);
      }
    }

    /** Queues a status, and drops the oldest if the queue is full. Returns whether the queue has grown. */
    private synchronized boolean enqueue(CoreStatus status) {
      if (status == newest) { // published while the listener was added
        return false;
      }
      newest = status;
      pending.add(status);
      if (pending.size() > PENDING_MAX) {
        pending.remove();
        return false;
      }
      return true;
    }

    synchronized void cancel() {
      pending.clear();
    }

    private void notifyListener() {
      CoreStatus next = next();
      if (next == null) {
        return;
      }
      try {
        listener.accept(next);
      } catch (RuntimeException | Error e) {
        log.error("{}: a status listener threw an exception", name, e);
      }
    }

    private synchronized @Nullable CoreStatus next() {
      return pending.poll();
    }
  }
}
