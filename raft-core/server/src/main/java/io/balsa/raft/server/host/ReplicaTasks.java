package io.balsa.raft.server.host;

import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.host.ReplicaEvent.Aborted;
import io.balsa.raft.server.host.ReplicaEvent.Result;
import io.balsa.raft.spi.RaftRuntime;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Runs the slow work on replicas in the background, so that one group doesn't delay the others. A group has at most one task.
 * Used on the lane of the {@link HostAgent}.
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

  private record Task(CompletableFuture<Result> result, List<Runnable> waiting) {}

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

  /** Starts a task for a group that has none. An aborted one doesn't wake the agent, which would repeat it without a pause. */
  void start(long group, Kind kind, Supplier<Result> work) {
    CompletableFuture<Result> result =
        CompletableFuture.supplyAsync(() -> isClosed ? new Aborted() : work.get(), pools.get(kind));
    if (tasks.put(group, new Task(result, new ArrayList<>())) != null) {
      throw new IllegalStateException("g" + group + " already has a task");
    }
    var _ =
        result.thenAccept(done -> {
          if (!(done instanceof Aborted)) {
            wakeAgent.accept(group);
          }
        });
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

  /** Passes on the result of each task that has ended. Then throws the first exception of a task or of the receiver, if any. */
  void finish(BiConsumer<Long, Result> receiver) {
    List<RuntimeException> failures = new ArrayList<>();
    new TreeMap<>(tasks)
        .forEach((group, task) -> {
          if (task.result().isDone()) {
            tasks.remove(group);
            try {
              receiver.accept(group, resultOf(task, failures));
            } catch (StorageException e) {
              failures.add(e);
            } finally {
              task.waiting().forEach(whenIdle(group)::execute);
            }
          }
        });
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
  }

  private static Result resultOf(Task task, List<RuntimeException> failures) {
    try {
      return task.result().join();
    } catch (CompletionException e) {
      failures.add(e.getCause() instanceof RuntimeException cause ? cause : e);
      return new Aborted();
    }
  }

  /** Waits for the running tasks, and drops the others. Returns the results that the lane hasn't taken. Called after it has ended. */
  List<Result> close() {
    isClosed = true;
    pools.values().forEach(RaftRuntime.Pool::close);
    return tasks.values().stream()
        .map(Task::result)
        .filter(result -> result.state() == Future.State.SUCCESS)
        .map(CompletableFuture::join)
        .toList();
  }
}
