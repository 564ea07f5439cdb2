package io.balsa.kv.request;

import io.balsa.kv.model.DaemonThreads;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Retries requests after a delay, or when a new leader is elected. Requests aren't retried immediately, because a
 * leader that is about to step down could accept them and leave their outcome unknown. Thread-safe.
 */
final class RetrySchedule implements AutoCloseable {
  private final ScheduledThreadPoolExecutor thread;
  private final Set<Attempt> awaitingLeader = ConcurrentHashMap.newKeySet();

  /** The newest term with a known leader. Written by {@link #onLeader}. */
  private volatile long leaderTerm;

  /** A retry that runs at most once, although both the timer and the election of a new leader can start it. */
  private record Attempt(Runnable body, AtomicBoolean started) implements Runnable {
    @Override
    public void run() {
      if (!started.getAndSet(true)) {
        body.run();
      }
    }
  }

  RetrySchedule() {
    this.thread = DaemonThreads.scheduler("kv-retry");
    thread.setRemoveOnCancelPolicy(true);
  }

  long leaderTerm() {
    return leaderTerm;
  }

  /** @throws RejectedExecutionException after {@link #close} */
  void schedule(long delayNanos, Runnable retry) {
    var unused = thread.schedule(retry, delayNanos, TimeUnit.NANOSECONDS);
  }

  /** Runs the retry when a term after {@code previousTerm} has a leader, or after the maximum delay. */
  void onNewLeader(long previousTerm, long delayNanosMax, Runnable retry) {
    Attempt attempt = new Attempt(retry, new AtomicBoolean());
    awaitingLeader.add(attempt);
    schedule(
        delayNanosMax,
        () -> {
          awaitingLeader.remove(attempt);
          attempt.run();
        });
    if (leaderTerm != previousTerm) { // The new leader was elected before the retry was registered.
      thread.execute(attempt);
    }
  }

  /** Runs the waiting retries if the term is new. Called by one thread at a time. */
  void onLeader(long term) {
    if (term > leaderTerm) {
      leaderTerm = term;
      for (Attempt attempt : awaitingLeader) {
        awaitingLeader.remove(attempt);
        try {
          thread.execute(attempt);
        } catch (RejectedExecutionException closing) {
          return; // The retry runs after its delay and fails, because the router is closed.
        }
      }
    }
  }

  boolean isClosed() {
    return thread.isShutdown();
  }

  /** Rejects new retries. Retries that are already scheduled still run. */
  @Override
  public void close() {
    thread.shutdown();
  }
}
