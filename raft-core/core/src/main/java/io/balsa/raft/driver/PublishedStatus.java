package io.balsa.raft.driver;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The latest status of one group. The event loop publishes it; any thread may read it or wait for a change. */
final class PublishedStatus {
  private final StatusLog log;
  private final StatusListeners listeners;
  private final GroupMetrics metrics;

  /** The term of the leader that was last reported to {@code metrics}. */
  private long leaderTerm;

  /** Completes at the next change for which threads can wait, and is then replaced. */
  private volatile CompletableFuture<Void> changed = new CompletableFuture<>();

  private volatile CoreStatus current;
  private volatile @Nullable NodeStoppedException stopped;

  PublishedStatus(
      StatusLog log, StatusListeners listeners, CoreStatus first, GroupMetrics metrics) {
    this.log = log;
    this.metrics = metrics;
    this.listeners = listeners;
    this.current = first;
  }

  CoreStatus current() {
    return current;
  }

  /** Publishes a new status, and notifies waiting threads and listeners. Called only on the event loop. */
  void publish(CoreStatus next, long nowNanos) {
    CoreStatus last = current;
    current = next;
    boolean participationChanged = last.participation() != next.participation();
    boolean missingVotersChanged = !last.missingVoters().equals(next.missingVoters());
    log.update(last, next, nowNanos);
    boolean leadershipChanged =
        last.role() != next.role()
            || last.term() != next.term()
            || !last.leader().equals(next.leader());
    if (leadershipChanged) {
      next.leader().ifPresent(leader -> reportLeader(next.term(), leader));
      wakeWaiters();
    }
    if (leadershipChanged
        || participationChanged
        || missingVotersChanged
        || !last.membership().id().equals(next.membership().id())
        || !last.committedMembership().id().equals(next.committedMembership().id())) {
      listeners.publish(next);
    }
  }

  private void reportLeader(long term, NodeId leader) {
    if (leaderTerm != term) {
      leaderTerm = term;
      metrics.report(to -> to.onLeaderChange(term, leader));
    }
  }

  /** Records that the application expects this node's removal: it has requested the removal, or has a handler for it. Thread-safe. */
  void expectRemoval() {
    log.expectRemoval();
  }

  StatusListeners listeners() {
    return listeners;
  }

  /** Blocks until the query returns a value for the status, or the timeout expires; see {@link GroupDriver#await}. */
  <T> Optional<T> await(
      RaftRuntime runtime, Function<CoreStatus, Optional<T>> query, long timeoutNanos)
      throws InterruptedException {
    long start = runtime.nanoTime();
    while (true) {
      CompletableFuture<Void> next = changed;
      Optional<T> value = query.apply(current);
      long leftNanos = timeoutNanos - (runtime.nanoTime() - start);
      if (value.isPresent() || leftNanos <= 0) {
        return value;
      }
      NodeStoppedException reason = stopped;
      if (reason != null) {
        throw reason;
      }
      var _ = runtime.await(next, Duration.ofNanos(leftNanos));
    }
  }

  void stop(NodeStoppedException reason) {
    stopped = reason;
    wakeWaiters();
  }

  private synchronized void wakeWaiters() {
    CompletableFuture<Void> awaited = changed;
    changed = new CompletableFuture<>();
    awaited.complete(null);
  }
}
