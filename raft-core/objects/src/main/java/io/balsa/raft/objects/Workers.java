package io.balsa.raft.objects;

import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The workers of one client, which end before it closes its locks and sessions. They all stop at
 * once, so that closing takes less than the ten seconds after which Docker kills a process. Thread-safe.
 */
final class Workers {
  private static final Logger log = LoggerFactory.getLogger(Workers.class);
  private static final Duration TASKS_MAX = Duration.ofSeconds(6);
  private static final Duration INTERRUPTED_TASKS_MAX = Duration.ofSeconds(1);

  private final RaftClient client;
  private final List<Worker<?, ?>> workers = new CopyOnWriteArrayList<>();

  private volatile boolean isClosing;

  Workers(RaftClient client) {
    this.client = client;
    CompletableFuture<Long> stoppedAt = client.closing().thenApply(closing -> stopAll());
    client.beforeClose(() -> awaitEnd(stoppedAt.join()));
  }

  Subscription add(Worker<?, ?> worker) {
    workers.add(worker);
    var _ = worker.ended().thenRun(() -> workers.remove(worker));

    if (isClosing) {
      worker.stop();
    }
    return worker;
  }

  private long stopAll() {
    isClosing = true;
    workers.forEach(Worker::stop);
    return client.runtime().nanoTime();
  }

  private void awaitEnd(long stoppedAt) {
    RaftRuntime runtime = client.runtime();
    List<Worker<?, ?>> others = workers.stream().filter(worker -> !worker.isCaller()).toList();
    CompletableFuture<Void> ended =
        CompletableFuture.allOf(
            others.stream().map(Worker::ended).toArray(CompletableFuture<?>[]::new));
    runtime.awaitQuietly(ended, TASKS_MAX.minusNanos(runtime.nanoTime() - stoppedAt));
    others.forEach(Worker::close);
    if (!runtime.awaitQuietly(ended, INTERRUPTED_TASKS_MAX)) {
      log.warn(
          "a worker is still running, although it was interrupted. Another worker may repeat its job meanwhile");
    }
  }
}
