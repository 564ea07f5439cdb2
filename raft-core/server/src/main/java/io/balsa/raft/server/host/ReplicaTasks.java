package io.balsa.raft.server.host;

import io.balsa.raft.spi.RaftRuntime;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Runs the slow work on replicas in the background, so that one group doesn't delay the others. A group has at most one task, which
 * owns its files and its part of the stores. Used on the lane of the {@link HostAgent}.
 */
final class ReplicaTasks {
  /** The kind of a background task. Each kind has its own threads, so that long tasks don't hold up short ones. */
  enum Kind {
    OPEN("balsa-open", 8),
    /** Closes a replica. Has many threads, because a state machine may block forever while it closes. */
    CLOSE("balsa-close", 64),
    DELETE("balsa-delete", 2),
    /**
     * Restores a group from its archive. Has one thread, because one restore already reads ahead as far as {@link ArchiveReads}
     * allows.
     */
    RESTORE("balsa-restore", 1),
    /** Recovers a group that has lost its majority. Never waits for a thread, because the lost hosts might return meanwhile. */
    RECOVER("balsa-recover", Integer.MAX_VALUE),

    /** Imports existing data. Needs no limit of threads, because each import has a caller that waits for it. */
    IMPORT("balsa-import", Integer.MAX_VALUE);

    private final String pool;
    private final int parallelism;

    Kind(String pool, int parallelism) {
      this.pool = pool;
      this.parallelism = parallelism;
    }
  }

  private record Task(CompletableFuture<Optional<Runnable>> next, List<Runnable> waiting) {}

  private final Map<Kind, RaftRuntime.Pool> pools = new EnumMap<>(Kind.class);
  private final Map<Long, Task> tasks = new TreeMap<>();
  private final LongConsumer wakeAgent;
  private volatile boolean isClosed;

  ReplicaTasks(RaftRuntime runtime, LongConsumer wakeAgent) {
    this.wakeAgent = wakeAgent;
    for (Kind kind : Kind.values()) {
      pools.put(kind, runtime.pool(kind.pool, kind.parallelism));
    }
  }

  /**
   * Starts a task for a group that has none.
   *
   * @param work returns the step that follows on the lane. Only such a step wakes the agent, which would otherwise repeat a failing
   *     task without a pause
   */
  void start(long group, Kind kind, Supplier<Optional<Runnable>> work) {
    if (isBusy(group)) {
      throw new IllegalStateException("g" + group + " already has a task");
    }
    CompletableFuture<Optional<Runnable>> next =
        CompletableFuture.supplyAsync(
            () -> isClosed ? Optional.empty() : work.get(), pools.get(kind));
    tasks.put(group, new Task(next, new ArrayList<>()));
    var _ = next.thenAccept(step -> step.ifPresent(any -> wakeAgent.accept(group)));
  }

  boolean isBusy(long group) {
    return tasks.containsKey(group);
  }

  Set<Long> busyGroups() {
    return tasks.keySet();
  }

  /** Returns an executor that runs a step on the lane as soon as the group has no task. */
  Executor whenIdle(long group) {
    return step -> {
      Task task = tasks.get(group);
      if (task == null) {
        step.run();
      } else {
        task.waiting().add(step);
      }
    };
  }

  /** Takes the next step of each task that has ended. Then throws the exception of a task, if one has failed. */
  void finish() {
    List<RuntimeException> failures = new ArrayList<>();
    new TreeMap<>(tasks)
        .forEach((group, task) -> {
          if (task.next().isDone()) {
            tasks.remove(group);
            try {
              task.next().join().ifPresent(Runnable::run);
            } catch (CompletionException e) {
              failures.add(e.getCause() instanceof RuntimeException cause ? cause : e);
            } finally {
              task.waiting().forEach(whenIdle(group)::execute);
            }
          }
        });
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
  }

  /** Waits for the running tasks, and drops the others. Called after the lane has ended. */
  void close() {
    isClosed = true;
    pools.values().forEach(RaftRuntime.Pool::close);
  }
}
