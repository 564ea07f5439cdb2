package io.balsa.raft.server.host;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tells whether a follower is too far behind to serve reads, by timing read barriers. Its own indexes can't tell that, because
 * it may not have received the latest entries. It measures at most once a second, and only while clients read or the follower
 * lags. Thread-safe.
 */
final class LagMonitor {
  private static final Duration LAG_MAX = Duration.ofSeconds(1);

  private final RaftNode<?> node;
  private final RaftRuntime.Lane timers;
  private final AtomicBoolean isMeasuring = new AtomicBoolean();
  private volatile boolean isLagging;
  private volatile long measuredIndex;

  LagMonitor(RaftNode<?> node, RaftRuntime.Lane timers) {
    this.node = node;
    this.timers = timers;
  }

  boolean isLagging() {
    return isLagging;
  }

  /**
   * Starts to measure the lag when a client reads, unless a measurement is running, or would wake an idle group.
   *
   * @param asksLeader whether the read wakes an idle group anyway
   */
  void onRead(boolean asksLeader) {
    if (!isMeasuring.get()
        && (asksLeader || isActive(node.status()))
        && isMeasuring.compareAndSet(false, true)) {
      measure();
    }
  }

  private boolean isActive(NodeStatus status) {
    return status.lastIndex() != measuredIndex
        || status.appliedIndex() < status.lastIndex()
        || !status.snapshotTransfers().isEmpty();
  }

  private void measure() {
    NodeStatus status = node.status();
    measuredIndex = status.lastIndex();
    boolean isFollower = !status.isLeader() && status.leader().isPresent();
    CompletableFuture<?> barrier =
        isFollower ? node.readBarrier() : CompletableFuture.completedFuture(null);
    timers.schedule(
        LAG_MAX,
        () -> {
          isLagging = !barrier.isDone();
          if (isLagging) {
            measure();
          } else {
            isMeasuring.set(false);
          }
        });
  }
}
