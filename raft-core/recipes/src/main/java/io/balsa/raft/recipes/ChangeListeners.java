package io.balsa.raft.recipes;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listeners of one object. They run on a thread that all objects share. Changes that happen before a listener runs
 * are reported together, so at most one call of each listener waits. Thread-safe.
 */
final class ChangeListeners {
  private static final Logger log = LoggerFactory.getLogger(ChangeListeners.class);

  private final Executor thread;
  private final CompletableFuture<Void> caughtUp;
  private final List<Registration> registrations = new CopyOnWriteArrayList<>();

  ChangeListeners(Executor thread, CompletableFuture<Void> caughtUp) {
    this.caughtUp = caughtUp;
    this.thread = thread;
  }

  void add(Runnable listener) {
    Registration registration = new Registration(listener);
    registrations.add(registration);
    registration.schedule();
  }

  void remove(Runnable listener) {
    registrations.removeIf(registration -> registration.listener.equals(listener));
  }

  void onChange() {
    registrations.forEach(Registration::schedule);
  }

  private final class Registration {
    final Runnable listener;
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    Registration(Runnable listener) {
      this.listener = listener;
    }

    void schedule() {
      if (isScheduled.compareAndSet(false, true)) {
        var unused =
            caughtUp.thenRunAsync(this::run, thread); // has no effect if the objects are closed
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
