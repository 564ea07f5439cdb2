package io.balsa.examples.simulate.apps;

import io.balsa.examples.jobs.JobQueue;
import io.balsa.examples.jobs.JobQueue.Job;
import io.balsa.examples.jobs.JobService;
import io.balsa.examples.jobs.Jobs;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.testkit.SimClient;
import io.balsa.raft.testkit.SimCluster;
import io.balsa.raft.testkit.simulator.SeedRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** The job queue, with workers that fail, hang, are closed, and ignore interrupts. The oracle sees only what the clients see. */
public final class JobsWorkload {
  private final SimCluster cluster;
  private final CallOrder order = new CallOrder();

  /** The task of each job that a worker has done, by the job's id. */
  private final SortedMap<Long, String> done = new TreeMap<>();

  /** The attempt with which each job was finished, by the job's id. */
  private final Map<Long, Integer> finished = new HashMap<>();

  private final Set<Job> begun = new LinkedHashSet<>();

  /** The attempts at jobs that hang on purpose, until they are interrupted or added to {@link #released}. */
  private final Set<Job> hanging = new LinkedHashSet<>();

  /** The hanging attempts at jobs that the test now allows to finish. */
  private final Set<Job> released = new HashSet<>();

  private JobsWorkload(SimCluster cluster) {
    this.cluster = cluster;
  }

  public static SeedRunner runner() {
    return SimCluster.runner(
        cluster -> new JobsWorkload(cluster).run(),
        "CLIENT_CRASHED",
        "JOB_INTERRUPTED",
        "JOB_REPEATED",
        "UPGRADE_FINALIZED");
  }

  private void run() {
    cluster.startHosts(JobService::host);
    cluster.startClient("producer", this::produce);
    for (int left = cluster.sometimes("several-workers") ? 3 : 1; left > 0; left--) {
      cluster.startClient(
          "worker",
          process -> {
            AtomicReference<Subscription> worker = new AtomicReference<>(work(process));
            process.repeat(Duration.ofSeconds(20), () -> worker.getAndSet(work(process)).close());
          });
    }
    if (cluster.sometimes("upgrade")) {
      cluster.upgradeWithFaults(host ->
          host.group("jobs", ReplicatedObject.hosting(JobQueue.class, Jobs::new, Codec.json(), 1)));
    } else {
      cluster.runWithFaults();
    }
    cluster.eventually(this::checkAllDone);
    cluster.eventually(client -> order.checkServed()); // Only an event can wake a worker now.
    cluster.eventually(this::checkAllDone);
    Oracle.check(
        !done.isEmpty() && done.size() == done.lastKey(),
        "JobsGetDone",
        "only the jobs %s were done",
        done.keySet());
    order.check(List.copyOf(done.values()));
    for (Job job : begun) {
      Oracle.check(
          job.task().equals(done.get(job.id())),
          "JobsGetDone",
          "%s was begun, but never done",
          job);
      Oracle.check(
          job.attempt() <= finished.getOrDefault(job.id(), Integer.MAX_VALUE),
          "OneOwner",
          "an attempt before %s has finished the job",
          job);
    }
  }

  private void produce(SimClient process) {
    ReplicatedObject<JobQueue> queue = JobService.queue(process.client());
    Function<String, CompletableFuture<Long>> add = label -> queue.async(jobs -> jobs.add(label));
    order.callAtTheEnd(process, "", add);
    process.repeat(
        Duration.ofSeconds(3),
        () -> {
          for (int left = process.random().nextInt(1, 4); left > 0; left--) {
            order.call(process, "", add);
          }
        });
  }

  private Subscription work(SimClient process) {
    return JobService.queue(process.client())
        .work(
            JobQueue.WAITING,
            JobQueue::take,
            (jobs, job) -> {
              Oracle.check(begun.add(job), "OneOwner", "%s runs twice", job);
              cluster.reached(job.attempt() == 1 ? "JOB_BEGUN" : "JOB_REPEATED");
              boolean isDone = perform(process, job);
              jobs.finish(job.id());
              Oracle.check(isDone, "OneOwner", "%s was finished after its interrupt", job);
              Oracle.check(
                  finished.put(job.id(), job.attempt()) == null,
                  "OneOwner",
                  "%s was finished twice",
                  job);
            });
  }

  private boolean perform(SimClient process, Job job) throws IOException {
    try {
      switch (process.random().nextInt(12)) {
        case 0 -> throw new IOException("a planned failure");
        case 1 -> {
          hanging.add(job);
          while (!released.contains(job)) {
            process.sleep(Duration.ofMillis(250));
          }
        }
        default -> process.sleep(Duration.ofMillis(process.random().nextInt(250)));
      }
      done.put(job.id(), job.task());
      return true;
    } catch (InterruptedException e) {
      cluster.reached("JOB_INTERRUPTED");
      return false;
    } finally {
      hanging.remove(job);
    }
  }

  /**
   * Checks that all jobs are finished and no worker still hangs. Lets a hanging worker continue only if it still owns its job,
   * because the library must interrupt the others.
   */
  private void checkAllDone(RaftClient client) {
    JobQueue queue = JobService.queue(client).sync();
    released.addAll(queue.unfinished());
    order.checkAnswered();
    List<Job> unfinished = queue.unfinished();
    Oracle.check(hanging.isEmpty(), "LostJobIsInterrupted", "%s still run", hanging);
    Oracle.check(unfinished.isEmpty(), "JobsGetDone", "%s remain", unfinished);
  }
}
