package io.balsa.kv.state.history;

import io.balsa.kv.model.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The background thread that removes compacted history in small steps with a pause between them. */
public final class CompactionThread implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionThread.class);

  /** The pause before a retry: long enough not to flood the log, short enough to recover quickly from a failure. */
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

  private final Compactor compactor;
  private final Duration pause;

  /** Runs the compaction steps. Discards tasks that are submitted after {@link #close}. */
  private final ScheduledThreadPoolExecutor thread =
      new ScheduledThreadPoolExecutor(
          1, DaemonThreads.named("balsa-kv-compaction"), new ThreadPoolExecutor.DiscardPolicy());

  /** Whether a step is scheduled or running. While this is true, {@link #wake} has no effect. */
  private final AtomicBoolean isActive = new AtomicBoolean();

  public CompactionThread(Compactor compactor, Duration pause) {
    this.compactor = compactor;
    this.pause = pause;
  }

  /** Starts removing history if no step is scheduled or running. */
  public void wake() {
    if (isActive.compareAndSet(false, true)) {
      thread.execute(this::step);
    }
  }

  private void step() {
    try {
      if (compactor.step()) {
        var unused = thread.schedule(this::step, pause.toNanos(), TimeUnit.NANOSECONDS);
        return;
      }
    } catch (RuntimeException | Error e) {
      // The history remains until a retry succeeds, but callers that wait for its removal must be
      // notified of the failure now.
      LOG.error("can't remove compacted history; retrying in {} s", RETRY_PAUSE.toSeconds(), e);
      compactor.failWaiters(e);
      var unused = thread.schedule(this::step, RETRY_PAUSE.toNanos(), TimeUnit.NANOSECONDS);
      return;
    }
    isActive.set(false);
    // If a compaction was applied while isActive was still true, its call of wake() had no effect.
    if (compactor.hasWork()) {
      wake();
    }
  }

  @Override
  public void close() {
    compactor.close();
    thread.shutdownNow();
  }
}
