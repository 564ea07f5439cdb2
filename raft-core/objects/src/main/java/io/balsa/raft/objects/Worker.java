package io.balsa.raft.objects;

import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker that {@link ReplicatedObject#work} has started. It takes its jobs in a session of its own, and gives a job back in
 * only one way: by ending
 * that session. Thread-safe.
 */
final class Worker<T, J> implements Subscription {
  private static final Logger log = LoggerFactory.getLogger(Worker.class);

  /** The pause after a failed job. It has no backoff, because one job's failure says nothing about the next job. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /**
   * The idle time after which a worker ends its session. An open session prevents the group's quiescence, and counts towards its
   * session limit.
   */
  private static final Duration IDLE_MAX = Duration.ofSeconds(5);

  private final ReplicatedObject<T> object;
  private final RaftGroup group;
  private final ReplicatedObject.Call<T, Optional<J>> take;
  private final ReplicatedObject.Task<T, J> task;
  private final RaftRuntime.Lane lane;
  private final WakeUps wakeUps;
  private final Subscription reports;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** Ends the session after {@link #IDLE_MAX} without a job. Used only on the worker's lane. */
  private RaftRuntime.Timer idleTimer = () -> {};

  // The following fields are guarded by the monitor of this object.
  /** The session in which the worker takes its jobs; null if the next attempt to take one must open a session. */
  private @Nullable WorkerSession session;

  /** The thread that is taking or running a job of {@link #session}. */
  private @Nullable Thread thread;

  private boolean hasJob;
  private boolean isStopped;

  Worker(
      ReplicatedObject<T> object,
      RaftGroup group,
      Topic<Integer> waiting,
      ReplicatedObject.Call<T, Optional<J>> take,
      ReplicatedObject.Task<T, J> task) {
    this.object = object;
    this.group = group;
    this.take = take;
    this.task = task;
    RaftRuntime runtime = group.client().runtime();
    lane = runtime.lane("balsa-worker-" + group.name());
    wakeUps = new WakeUps(runtime, lane, this::attempt);

    reports =
        object
            .events(waiting)
            .subscribe(event -> wakeUps.onReport(event.key(), event.value()), wakeUps::onReset);
  }

  private void attempt() {
    WorkerSession own;
    synchronized (this) {
      if (isStopped) {
        return;
      }
      if (session == null) {
        WorkerSession opened = new WorkerSession(group);
        session = opened;
        opened.whenLost(() -> end(opened));
      }
      own = session;
    }
    idleTimer.cancel();
    own.whenOpened(() -> lane.execute(() -> runIn(own)));
  }

  private void runIn(WorkerSession own) {
    boolean isDone = false;
    try {
      if (begin(own)) {
        T calls = object.inSession(own);
        Optional<J> job = take.on(calls);
        wakeUps.onTake(job.isPresent());
        if (job.isPresent() && beginJob(own)) {
          long commands = own.commands();
          task.run(calls, job.get());
          if (own.commands() == commands) {
            throw new IllegalStateException(
                "the task has returned without finishing its job: call a command of the object that it receives");
          }
        }
      }
      isDone = true;
    } catch (Exception e) {
      report(own, e);
    } finally {
      leave();
      if (isDone) {
        idleTimer = lane.schedule(IDLE_MAX, () -> end(own));
        wakeUps.onIdle();
      } else {
        end(own);
        lane.schedule(PAUSE, wakeUps::onIdle);
      }
    }
  }

  private synchronized boolean begin(WorkerSession own) {
    thread = own.equals(session) ? Thread.currentThread() : null;
    return thread != null;
  }

  private synchronized boolean beginJob(WorkerSession own) {
    hasJob = own.equals(session) && !isStopped;
    return hasJob;
  }

  /** Unregisters the current thread after a job, and clears an interrupt that arrived too late for the job. */
  private synchronized void leave() {
    thread = null;
    hasJob = false;
    var _ = Thread.interrupted();
  }

  private synchronized void report(WorkerSession own, Exception failure) {
    if (!own.isEnding()) {
      log.warn(
          "a worker of {} has failed. It gives its job back, and continues in {} s",
          group.name(),
          PAUSE.toSeconds(),
          failure);
    } else if (hasJob && !isStopped) {
      log.warn(
          "a worker of {} has lost its job, because it was out of contact with the group for too long ({})",
          group.name(),
          failure.toString());
    }
  }

  /** Ends the session unless it has been replaced, and then interrupts its job, whose commands fail from now on. */
  private void end(@Nullable WorkerSession own) {
    if (own == null) {
      return;
    }
    own.end();
    synchronized (this) {
      if (own.equals(session)) {
        session = null;
        if (thread != null) {
          thread.interrupt();
        }
      }
    }
  }

  /** Takes no further job, but lets the present one finish. */
  void stop() {
    stop(true);
  }

  private void stop(boolean letsJobFinish) {
    WorkerSession ending;
    synchronized (this) {
      isStopped = true;
      ending = hasJob && letsJobFinish ? null : session;
    }
    reports.close();
    end(ending);
    var _ = lane.shutdown().thenRun(() -> ended.complete(null));
  }

  /** Returns a future that completes when the worker is stopped, and its task has returned. */
  CompletableFuture<Void> ended() {
    return ended;
  }

  boolean isCaller() {
    return lane.isCurrent();
  }

  @Override
  public CompletableFuture<Void> started() {
    return reports.started();
  }

  @Override
  public Optional<Throwable> failure() {
    return reports.failure();
  }

  @Override
  public void close() {
    stop(false);
  }
}
