package io.balsa.raft.objects;

import io.balsa.raft.objects.ReplicatedObject.Call;
import io.balsa.raft.objects.ReplicatedObject.VoidCall;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;

/**
 * The workers of one object, which end before their client closes its locks and sessions. The workers of all objects stop at
 * once, so that closing takes less than the ten seconds after which Docker kills a process. Thread-safe.
 */
final class Workers {
  private static final Duration TASKS_MAX = Duration.ofSeconds(6);
  private static final Duration INTERRUPTED_TASKS_MAX = Duration.ofSeconds(1);

  private final RaftGroup group;
  private final List<Worker<?>> workers = new CopyOnWriteArrayList<>();
  private final Semaphore wakeUps = new Semaphore(1);

  Workers(RaftGroup group) {
    this.group = group;
  }

  synchronized <T> Worker<T> start(
      ReplicatedObject<T> object, Call<T, Boolean> condition, VoidCall<T> task) {
    String name = "balsa-worker-%s-%d".formatted(group.name(), workers.size() + 1);
    Worker<T> worker = new Worker<>(name, object, new WakeUpTurn(wakeUps), condition, task);
    workers.add(worker);
    worker.start();
    RaftClient client = group.client();
    CompletableFuture<Long> stoppedAt =
        client
            .closing()
            .thenApply(
                closing -> {
                  worker.stop();
                  return client.runtime().nanoTime();
                });
    client.beforeClose(() -> awaitEnd(stoppedAt.join()));
    return worker;
  }

  private void awaitEnd(long stoppedAt) {
    List<Worker<?>> others = workers.stream().filter(worker -> !worker.isCurrentThread()).toList();
    workers.removeAll(others);
    long deadline = stoppedAt + TASKS_MAX.toNanos();
    if (!await(others, deadline)) {
      others.forEach(Worker::interrupt);
      long now = group.client().runtime().nanoTime();
      if (!await(others, now + INTERRUPTED_TASKS_MAX.toNanos())) {
        others.forEach(Worker::reportIfRunning);
      }
    }
  }

  private boolean await(List<Worker<?>> running, long deadline) {
    RaftRuntime runtime = group.client().runtime();
    var ends = running.stream().map(Worker::ended).toArray(CompletableFuture<?>[]::new);
    return runtime.awaitQuietly(
        CompletableFuture.allOf(ends),
        Duration.ofNanos(Math.max(0, deadline - runtime.nanoTime())));
  }
}
