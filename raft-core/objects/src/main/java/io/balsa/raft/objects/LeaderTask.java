package io.balsa.raft.objects;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.retry.Backoff;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task on the leader only. Start it for every replica of a group. Thread-safe.
 *
 * <pre>{@code
 * server.onOpen("orders", node -> LeaderTask.whileLeader(node, term -> {
 *   do {
 *     orders.during(term).removeExpired();
 *   } while (term.pause(Duration.ofMinutes(1)));
 * }));
 * }</pre>
 *
 * <ul>
 *   <li>The task starts after this node has applied all commands of earlier leaders, so it sees their effects.
 *   <li>When the leadership ends, {@link LeaderTerm#isCurrent} becomes false, and the task's thread is interrupted.
 *   <li>The task never runs twice at the same time on this node: the next term waits until the task has returned.
 *   <li>If the task throws an exception, it starts again after a pause of one second, which doubles up to a minute. If
 *       it returns, it has completed for this term.
 * </ul>
 *
 * <p>For a short time, the tasks of the old and the new leader can run at the same time on different nodes; see
 * {@link LeaderTerm}.
 */
public final class LeaderTask implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(LeaderTask.class);

  /** The interval between log messages about a task that keeps running after its leadership has ended. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  private final RaftNode<?> node;
  private final Body body;
  private final Consumer<NodeStatus> listener = this::onStatus;
  private final Thread thread;

  // The following fields are guarded by the monitor of this object.

  /** The newest term in which this node is the leader; null if it isn't. */
  private @Nullable LeaderTerm leading;

  /** The term for which the task is running; null if its thread must not be interrupted. */
  private @Nullable LeaderTerm running;

  private boolean isClosed;

  /** The task, which runs on a thread of its own and may block. */
  @FunctionalInterface
  public interface Body {
    /** @throws Exception is logged, and the task starts again after a pause of a second to a minute */
    void run(LeaderTerm term) throws Exception;
  }

  private LeaderTask(RaftNode<?> node, Body body) {
    this.node = node;
    this.body = body;
    this.thread = new Thread(this::runTerms, "balsa-leader-task-" + node.status().self());
    thread.setDaemon(true);
  }

  /**
   * Runs the task whenever this node is the leader, until the node stops or {@link #close} is called. If the task throws an
   * exception, the exception is logged, and the task starts again after a pause of one second, which doubles up to a
   * minute.
   */
  public static LeaderTask whileLeader(RaftNode<?> node, Body body) {
    LeaderTask task = new LeaderTask(node, body);
    task.thread.start();
    node.addListener(task.listener);
    node.beforeClose(task::endAll);
    var _ = node.stopped().whenComplete((done, failure) -> task.endAll());
    return task;
  }

  private synchronized void onStatus(NodeStatus status) {
    LeaderTerm last = leading;
    if (last != null && !(status.isLeader() && status.term() == last.number())) {
      endTerm(last);
    }
    if (leading == null && status.isLeader() && !isClosed) {
      leading = new LeaderTerm(status.term());
      notifyAll();
    }
  }

  private synchronized void endTerm(LeaderTerm term) {
    leading = null;
    term.end();
    if (running == term) {
      thread.interrupt();
      reportIfRunning(term);
    }
  }

  private void reportIfRunning(LeaderTerm term) {
    CompletableFuture.delayedExecutor(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
        .execute(() -> report(term));
  }

  private synchronized void report(LeaderTerm term) {
    if (running == term) {
      Throwable stack = new Throwable("the stack of the task");
      stack.setStackTrace(thread.getStackTrace());
      log.warn(
          "{}: a leader task is still running, although its {} has ended. It must return when it is"
              + " interrupted or term.isCurrent() is false",
          node.status().self(),
          term,
          stack);
      reportIfRunning(term);
    }
  }

  private void runTerms() {
    LeaderTerm done = null;
    while (true) {
      LeaderTerm next = awaitTermAfter(done);
      if (next == null) {
        return;
      }
      int retries = 0;
      Throwable failure = run(next);
      while (failure != null && awaitRestart(next, failure, BACKOFF.pause(retries++))) {
        failure = run(next);
      }
      done = next;
    }
  }

  /**
   * Waits before the next attempt. Returns false if the term has ended. A task often fails before its node knows that it has
   * lost the leadership, so an exception is reported as an error only if the node is still the leader a second later.
   */
  private boolean awaitRestart(LeaderTerm term, Throwable failure, Duration pause) {
    if (!term.pause(BACKOFF.first())) {
      if (!isClosed()) {
        log.info(
            "{}: a leader task was interrupted, because the leadership of {} has ended ({})",
            node.status().self(),
            term,
            failure.toString());
      }
      return false;
    }
    if (!isTemporary(failure)) {
      log.error("{}: a leader task has failed; restarting it", node.status().self(), failure);
    }
    return term.pause(pause.minus(BACKOFF.first()));
  }

  private synchronized boolean isClosed() {
    return isClosed;
  }

  /** Waits until this node leads in a term after {@code done}, and returns that term. Returns null after {@link #close}. */
  private synchronized @Nullable LeaderTerm awaitTermAfter(@Nullable LeaderTerm done) {
    while (!isClosed && (leading == null || leading == done)) {
      try {
        wait();
      } catch (InterruptedException e) {
        log.debug("ignored an interrupt between two terms", e);
      }
    }
    return isClosed ? null : leading;
  }

  /** Runs the task once. Returns the exception after which the task must start again, or null if the task has returned. */
  private @Nullable Throwable run(LeaderTerm term) {
    if (!begin(term)) {
      return null;
    }
    try {
      // Waits until the state contains all commands of earlier leaders.
      node.readBarrier().get();
      if (term.isCurrent()) {
        body.run(term);
      }
      return null;
    } catch (Exception | Error e) {
      return e;
    } finally {
      end();
    }
  }

  private static boolean isTemporary(Throwable failure) {
    return failure instanceof ExecutionException
        && (failure.getCause() instanceof ReadFailedException
            || failure.getCause() instanceof NodeStoppedException);
  }

  private synchronized boolean begin(LeaderTerm term) {
    running = term.isCurrent() ? term : null;
    return running != null;
  }

  /** Clears an interrupt that arrived too late for the task. */
  private synchronized void end() {
    running = null;
    var _ = Thread.interrupted();
  }

  private synchronized void endAll() {
    isClosed = true;
    LeaderTerm last = leading;
    if (last != null) {
      endTerm(last);
    }
    notifyAll();
  }

  /**
   * Interrupts the task and waits until it has returned. {@link RaftNode#close} first interrupts the task, too, but
   * doesn't wait for it: call this method before if the task must still use the node at its end. Idempotent. If the task
   * itself calls this method, the method doesn't wait.
   */
  @Override
  public void close() {
    node.removeListener(listener);
    endAll();
    if (Thread.currentThread() == thread) {
      return;
    }
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
