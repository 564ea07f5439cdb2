package io.balsa.examples.readme;

import io.balsa.raft.objects.Caller;
import io.balsa.raft.objects.LeaderTask;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionListener;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** A replicated job queue. */
public final class JobQueueExample {
  private JobQueueExample() {}

  /**
   * A job.
   *
   * @param worker the session of the process that works on the job; 0 if there is none
   * @param failures after three failures, the job isn't tried again
   */
  public record Job(long id, String task, long worker, int failures) {
    boolean isWaiting() {
      return worker == 0 && failures < 3;
    }

    Job of(long newWorker) {
      return new Job(id, task, newWorker, failures);
    }
  }

  /** The methods run on every replica, in the same order. Queries run on only one. */
  public interface JobQueue {
    long add(String task);

    Optional<Job> take(Caller worker);

    void finish(long job, Caller worker);

    /** Moves a job that has failed to the end of the queue. */
    void fail(long job, Caller worker);

    @Query
    int waiting();

    @Query
    Set<Job> running();
  }

  /** The state. Only one thread uses it, so it needs no lock. */
  static class Jobs implements JobQueue, Savable<Jobs.State>, SessionListener {
    record State(long lastId, SortedMap<Long, Job> jobs) {}

    private long lastId;
    private SortedMap<Long, Job> jobs = new TreeMap<>();

    @Override
    public long add(String task) {
      jobs.put(++lastId, new Job(lastId, task, 0, 0));
      return lastId;
    }

    @Override
    public Optional<Job> take(Caller worker) {
      Optional<Job> next = jobs.values().stream().filter(Job::isWaiting).findFirst();
      next.ifPresent(job -> jobs.put(job.id(), job.of(worker.session())));
      return next;
    }

    @Override
    public void finish(long job, Caller worker) {
      jobs.remove(jobOf(worker, job).id());
    }

    @Override
    public void fail(long job, Caller worker) {
      Job failed = jobOf(worker, job);
      jobs.remove(job);

      jobs.put(++lastId, new Job(lastId, failed.task(), 0, failed.failures() + 1));
    }

    private Job jobOf(Caller worker, long job) {
      Job found = jobs.get(job);
      if (found == null || found.worker() != worker.session()) {
        // Only the caller receives this exception.
        throw new IllegalArgumentException("this worker has no job " + job);
      }
      return found;
    }

    @Override
    public int waiting() {
      return (int) jobs.values().stream().filter(Job::isWaiting).count();
    }

    @Override
    public Set<Job> running() {
      return jobs.values().stream().filter(job -> job.worker() != 0).collect(Collectors.toSet());
    }

    /** Gives the jobs of a process to others when it has stopped or crashed. */
    @Override
    public void onSessionEnded(long worker) {
      jobs.replaceAll((id, job) -> job.worker() == worker ? job.of(0) : job);
    }

    @Override
    public State save() {
      return new State(lastId, new TreeMap<>(jobs)); // another thread writes the copy later
    }

    @Override
    public void load(State saved) {
      lastId = saved.lastId();
      jobs = new TreeMap<>(saved.jobs());
    }
  }

  /** Starts a host that works on jobs. */
  public static RaftServer start(RaftServer.Builder builder, Consumer<String> handler) {
    RaftServer server =
        builder.group("jobs", ReplicatedObject.hosting(JobQueue.class, Jobs::new)).start();
    ReplicatedObject<JobQueue> queue = ReplicatedObject.of(server.group("jobs"), JobQueue.class);

    // example:job-worker
    queue.whenever(
        jobs -> jobs.waiting() > 0,
        jobs -> jobs.take(Caller.SELF).ifPresent(job -> work(jobs, job, handler)));
    // example:end

    // example:job-leader
    LeaderTask.Body addReports =
        term -> {
          do {
            queue.during(term).add("report");
          } while (term.pause(Duration.ofHours(1)));
        };
    server.onOpen("jobs", node -> LeaderTask.whileLeader(node, addReports));
    // example:end
    return server;
  }

  private static void work(JobQueue jobs, Job job, Consumer<String> handler) {
    try {
      handler.accept(job.task());
    } catch (RuntimeException e) {
      jobs.fail(job.id(), Caller.SELF);
      throw e; // is logged, and this worker pauses for a second
    }
    jobs.finish(job.id(), Caller.SELF);
  }
}
