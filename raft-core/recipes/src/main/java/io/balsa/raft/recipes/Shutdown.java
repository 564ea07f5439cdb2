package io.balsa.raft.recipes;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the tasks of a node's objects, their locks, and then the session. Takes less than ten seconds, because Docker kills a process
 * after that time. Used by one thread.
 */
final class Shutdown {
  private static final Logger log = LoggerFactory.getLogger(Shutdown.class);

  private static final Duration TASKS_MAX = Duration.ofSeconds(6);
  private static final Duration INTERRUPTED_TASKS_MAX = Duration.ofSeconds(1);
  private static final Duration SESSION_MAX = Duration.ofSeconds(2);

  /** Two election timeouts of the default configuration. After this time, a majority is probably gone for good. */
  private static final Duration LEADERLESS_MAX = Duration.ofSeconds(2);

  /** A longer wait is reported. */
  private static final Duration UNREPORTED_MAX = Duration.ofSeconds(1);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(50);

  private final Connection connection;
  private final String node;
  private final RaftRuntime runtime;
  private long leaderSeenAt;
  private boolean isAbandoned;

  Shutdown(Connection connection) {
    this.connection = connection;
    this.node = connection.name();
    this.runtime = connection.runtime();
    this.leaderSeenAt = runtime.nanoTime();
  }

  void run(List<Worker<?>> workers, List<ReplicatedLocks> locks) throws InterruptedException {
    workers.forEach(Worker::stop);
    List<Worker<?>> others = workers.stream().filter(worker -> !worker.isCurrentThread()).toList();
    if (!await(endOf(others), TASKS_MAX, "running tasks")) {
      others.forEach(Worker::interrupt);
      if (!await(endOf(others), INTERRUPTED_TASKS_MAX, "interrupted tasks")) {
        others.forEach(Worker::reportIfRunning);
      }
    }
    CompletableFuture<?> released =
        CompletableFuture.allOf(
            locks.stream().map(each -> each.client.close()).toArray(CompletableFuture<?>[]::new));
    if (!isAbandoned
        && !await(
            released.thenCompose(done -> connection.close()),
            SESSION_MAX,
            "the end of the session")) {
      abandon("the group doesn't respond");
    }
  }

  private static CompletableFuture<?> endOf(List<Worker<?>> workers) {
    return CompletableFuture.allOf(
        workers.stream().map(Worker::ended).toArray(CompletableFuture<?>[]::new));
  }

  /** Waits for an event. Abandons the session if there is no leader, so that all calls of the tasks fail. */
  private boolean await(CompletableFuture<?> event, Duration max, String description)
      throws InterruptedException {
    long start = runtime.nanoTime();
    boolean isReported = false;
    while (!runtime.await(event, CHECK_INTERVAL)) {
      Duration waited = since(start);
      if (waited.compareTo(max) >= 0) {
        return false;
      }
      if (!isReported && waited.compareTo(UNREPORTED_MAX) >= 0) {
        isReported = true;
        log.info("{}: closing waits up to {} s for {}", node, max.toSeconds(), description);
      }
      abandonWithoutLeader();
    }
    return true;
  }

  private void abandonWithoutLeader() {
    if (!(connection instanceof MemberConnection member)
        || member.node().status().leader().isPresent()) {
      leaderSeenAt = runtime.nanoTime();
    } else if (!isAbandoned && since(leaderSeenAt).compareTo(LEADERLESS_MAX) >= 0) {
      abandon("the group has no leader");
    }
  }

  private void abandon(String reason) {
    isAbandoned = true;
    log.info(
        "{}: {}, so the session can't be closed. Its locks expire, and its jobs are released when"
            + " the session expires or the node starts again",
        node,
        reason);
    connection.abandon();
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(runtime.nanoTime() - nanos);
  }
}
