package io.balsa.raft.recipes;

import io.balsa.raft.model.Bytes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the changes of one object with a long poll, from the first listener on. Changes that happen before a listener runs
 * are reported together, so at most one call of each listener waits. Thread-safe.
 */
final class ChangeListeners {
  private static final Logger log = LoggerFactory.getLogger(ChangeListeners.class);

  private final Channel channel;
  private final CompletableFuture<?> connected;
  private final List<Registration> registrations = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isFollowing = new AtomicBoolean();

  /** Completes when the object first answers. A member doesn't while it catches up after its start. */
  private final CompletableFuture<Void> answered = new CompletableFuture<>();

  ChangeListeners(Channel channel, CompletableFuture<?> connected) {
    this.channel = channel;
    this.connected = connected;
  }

  /** Adds a listener that may block. It runs on a thread that all objects share. */
  void add(Runnable listener) {
    add(listener, task -> channel.connection().listenerLane().execute(task));
  }

  /** Adds a listener, which is first called as soon as the object has answered. */
  void add(Runnable listener, Executor executor) {
    Registration registration = new Registration(listener, executor);
    registrations.add(registration);
    registration.schedule();
    if (isFollowing.compareAndSet(false, true)) {
      var unused = connected.thenRun(() -> follow(Bytes.EMPTY));
    }
  }

  void remove(Runnable listener) {
    registrations.removeIf(registration -> registration.listener.equals(listener));
  }

  private void follow(Bytes known) {
    if (channel.connection().isOpen()) {
      var unused =
          channel
              .awaitChange(TypedMachine.CHANGES, known, ObjectQueries.WAIT_MAX)
              .thenAccept(
                  changes -> {
                    if (!changes.equals(known)) {
                      registrations.forEach(Registration::schedule);
                      answered.complete(null);
                    }
                    follow(changes);
                  });
    }
  }

  private final class Registration {
    final Runnable listener;
    private final Executor executor;
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    Registration(Runnable listener, Executor executor) {
      this.executor = executor;
      this.listener = listener;
    }

    void schedule() {
      if (isScheduled.compareAndSet(false, true)) {
        var unused =
            answered.thenRunAsync(this::run, executor); // has no effect if the objects are closed
      }
    }

    private void run() {
      isScheduled.set(false); // before the call, so that later changes cause another call
      try {
        listener.run();
      } catch (RuntimeException | Error e) {
        log.error("a listener of a replicated object threw an exception", e);
      }
    }
  }
}
