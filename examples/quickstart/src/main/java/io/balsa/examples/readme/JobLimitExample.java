package io.balsa.examples.readme;

import io.balsa.examples.readme.JobQueueExample.Job;
import io.balsa.examples.readme.JobQueueExample.JobQueue;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.recipes.LeaderTask;
import io.balsa.raft.recipes.ReplicatedObject;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** A time limit for the jobs of {@link JobQueueExample}. */
public final class JobLimitExample {
  private JobLimitExample() {}

  /** Takes jobs back that run for longer than the limit. Call this method on every node. */
  public static LeaderTask limitJobs(
      RaftNode<?> node, ReplicatedObject<JobQueue> queue, Duration limit) {
    return LeaderTask.whileLeader(
        node,
        term -> {
          JobTimes times = new JobTimes();
          while (term.pause(limit.dividedBy(10))) {
            Set<Job> running = queue.sync(ReadMode.LOCAL).running();
            for (Job job : times.overdue(running, System.nanoTime(), limit)) {
              queue.during(term).takeBack(job.id(), job.worker());
            }
          }
        });
  }

  /** Measures how long jobs run, with the clock of one process. */
  static final class JobTimes {
    private final Map<Job, Long> firstSeen = new HashMap<>();

    /** @param now the result of {@code System.nanoTime()} after the query */
    List<Job> overdue(Set<Job> running, long now, Duration limit) {
      firstSeen.keySet().retainAll(running);
      running.forEach(job -> firstSeen.putIfAbsent(job, now));
      return firstSeen.entrySet().stream()
          .filter(seen -> now - seen.getValue() >= limit.toNanos())
          .map(Map.Entry::getKey)
          .toList();
    }
  }

  /** Interrupts the handler if it takes longer than the limit. Pass the result to a {@code JobNode}. */
  public static Consumer<String> withLimit(Duration limit, Consumer<String> handler) {
    ExecutorService threads = Executors.newCachedThreadPool();
    return task -> {
      Callable<Object> job = Executors.callable(() -> handler.accept(task));
      try {
        threads.invokeAny(List.of(job), limit.toMillis(), TimeUnit.MILLISECONDS);
      } catch (InterruptedException | ExecutionException | TimeoutException e) {
        throw new IllegalStateException(task + " has failed", e);
      }
    };
  }
}
