package io.balsa.examples.jobs;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.examples.jobs.JobQueue.Job;
import io.balsa.raft.objects.LeaderTask;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.server.Subscription;
import java.time.Duration;
import java.util.function.Consumer;

/** The hosts and workers of the job queue. */
public final class JobService {
  private JobService() {}

  public static void host(RaftServer.Builder builder) {
    builder.group("jobs", ReplicatedObject.hosting(JobQueue.class, Jobs::new));
  }

  public static ReplicatedObject<JobQueue> queue(RaftService service) {
    return ReplicatedObject.of(service.group("jobs"), JobQueue.class);
  }

  @CanIgnoreReturnValue
  public static Subscription work(RaftService service, Consumer<Job> handler) {
    ReplicatedObject<JobQueue> queue = queue(service);
    // example:job-worker
    Subscription worker =
        queue.work(
            JobQueue.WAITING,
            JobQueue::take,
            (jobs, job) -> {
              handler.accept(job);
              jobs.finish(job.id());
            });
    // example:end
    return worker;
  }

  /** Lets the group's leader add a job every hour. */
  public static void addReports(RaftServer server) {
    ReplicatedObject<JobQueue> queue = queue(server);
    // example:job-leader
    LeaderTask.Body addReports =
        term -> {
          do {
            queue.during(term).add("report");
          } while (term.pause(Duration.ofHours(1)));
        };
    server.onOpen("jobs", node -> LeaderTask.whileLeader(node, addReports));
    // example:end
  }
}
