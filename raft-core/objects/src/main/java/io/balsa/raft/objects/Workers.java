package io.balsa.raft.objects;

import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The workers of one object, which end before their client closes its locks and sessions. The workers of all objects stop at
 * once, so that closing takes less than the ten seconds after which Docker kills a process. Thread-safe.
 */
final class Workers {
  private static final Logger log = LoggerFactory.getLogger(Workers.class);
  private static final Duration TASKS_MAX = Duration.ofSeconds(6);
  private static final Duration INTERRUPTED_TASKS_MAX = Duration.ofSeconds(1);

  private final RaftGroup group;
  private final List<Worker<?, ?>> workers = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isRegistered = new AtomicBoolean();
  private volatile boolean isClosing;

  Workers(RaftGroup group) {
    this.group = group;
  }

  Subscription add(Worker<?, ?> worker) {
    workers.add(worker);
    var unused = worker.ended().thenRun(() -> workers.remove(worker));
    if (!isRegistered.getAndSet(true)) {
      CompletableFuture<Long> stoppedAt = group.client().closing().thenApply(closing -> stopAll());
      group.client().beforeClose(() -> awaitEnd(stoppedAt.join()));
    }
    if (isClosing) {
      worker.stop();
    }
    return worker;
  }

  private long stopAll() {
    isClosing = true;
    workers.forEach(Worker::stop);
    return group.client().runtime().nanoTime();
  }

  private void awaitEnd(long stoppedAt) {
    RaftRuntime runtime = group.client().runtime();
    List<Worker<?, ?>> others = workers.stream().filter(worker -> !worker.isCaller()).toList();
    CompletableFuture<Void> ended =
        CompletableFuture.allOf(
            others.stream().map(Worker::ended).toArray(CompletableFuture<?>[]::new));
    runtime.awaitQuietly(ended, TASKS_MAX.minusNanos(runtime.nanoTime() - stoppedAt));
    others.forEach(Worker::close);
    if (!runtime.awaitQuietly(ended, INTERRUPTED_TASKS_MAX)) {
      log.warn(
          "a worker of {} is still running, although it was interrupted. Another worker may repeat its job meanwhile",
          group.name());
    }
  }
}
