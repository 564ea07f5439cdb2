package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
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

  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  private final RaftGroup group;
  private final RaftRuntime.Lane lane;
  private final List<Registration> registrations = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isFollowing = new AtomicBoolean();

  /** Completes when the object first answers. A replica doesn't while it catches up after its start. */
  private final CompletableFuture<Void> answered = new CompletableFuture<>();

  ChangeListeners(RaftGroup group) {
    this.group = group;
    this.lane = group.client().runtime().lane("balsa-object-listener");
  }

  /** Adds a listener that may block. */
  void add(Runnable listener) {
    add(listener, lane);
  }

  /** Adds a listener, which is first called as soon as the object has answered. */
  void add(Runnable listener, Executor executor) {
    Registration registration = new Registration(listener, executor);
    registrations.add(registration);
    registration.schedule();
    if (isFollowing.compareAndSet(false, true)) {
      var unused = group.client().closing().thenRun(lane::shutdown);
      follow(Bytes.EMPTY);
    }
  }

  void remove(Runnable listener) {
    registrations.removeIf(registration -> registration.listener.equals(listener));
  }

  private void follow(Bytes known) {
    var unused =
        group
            .awaitChange(TypedMachine.CHANGES, known, PATIENCE)
            .whenComplete(
                (changes, failure) -> {
                  if (failure != null) {
                    lane.schedule(RETRY_PAUSE, () -> follow(known));
                    return;
                  }
                  if (!changes.equals(known)) {
                    registrations.forEach(Registration::schedule);
                    answered.complete(null);
                  }
                  follow(changes);
                });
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
            answered.thenRunAsync(this::run, executor); // has no effect if the client is closed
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
