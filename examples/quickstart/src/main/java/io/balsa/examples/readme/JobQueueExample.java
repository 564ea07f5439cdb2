package io.balsa.examples.readme;

import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.Caller;
import io.balsa.raft.recipes.LeaderTask;
import io.balsa.raft.recipes.Query;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.recipes.Savable;
import io.balsa.raft.server.AdminService;
import io.balsa.raft.session.SessionStateMachine.SessionListener;
import io.balsa.raft.transport.netty.NettyTransport;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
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

  /** The methods run on every node, in the same order. Queries run only on the node that calls them. */
  public interface JobQueue {
    long add(String task);

    Optional<Job> take(Caller worker);

    void finish(long job, Caller worker);

    /** Moves a job that has failed to the end of the queue. */
    void fail(long job, Caller worker);

    /** Like fail, if this worker, a session, still has the job. */
    void takeBack(long job, long worker);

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
      // With a new id, because its last worker may still be running after takeBack.
      jobs.put(++lastId, new Job(lastId, failed.task(), 0, failed.failures() + 1));
    }

    @Override
    public void takeBack(long job, long worker) {
      Job found = jobs.get(job);
      if (found != null && found.worker() == worker) {
        fail(job, new Caller(worker));
      }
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

  /** A process that adds jobs and works on them. Start one on every node. */
  public static final class JobNode {
    public final RaftNode<?> node;
    public final ReplicatedObject<JobQueue> queue;
    private final Consumer<String> handler;

    /**
     * @param address the own address, as host:port
     * @param firstMembers the same on all nodes and at each start, also after some of them have left
     * @param handler does the work
     */
    public JobNode(
        NodeId self,
        String address,
        Map<NodeId, InetSocketAddress> firstMembers,
        Path data,
        Consumer<String> handler) {
      this.handler = handler;
      ReplicatedObjects objects = new ReplicatedObjects();
      queue = objects.add("jobs", JobQueue.class, new Jobs());
      node =
          objects.start(
              RaftNode.builder(self, objects)
                  .initialVoters(firstMembers.keySet())
                  .transport(
                      NettyTransport.builder(self).peers(firstMembers).peer(self, address).build())
                  .logStore(FileLogStore.at(data.resolve("log")))
                  .snapshotStore(FileSnapshotStore.at(data.resolve("snapshots"))));

      // Every node works on jobs.
      queue.whenever(
          jobs -> jobs.waiting() > 0,
          jobs -> jobs.take(Caller.SELF).ifPresent(job -> work(jobs, job)));

      // Only the leader adds reports.
      LeaderTask.whileLeader(
          node,
          term -> {
            do {
              queue.during(term).add("report"); // refused if another node already leads
            } while (term.pause(Duration.ofHours(1)));
          });
    }

    private void work(JobQueue jobs, Job job) {
      try {
        handler.accept(job.task());
      } catch (RuntimeException e) {
        jobs.fail(job.id(), Caller.SELF);
        throw e; // is logged, and this worker pauses for a second
      }
      jobs.finish(job.id(), Caller.SELF);
    }
  }

  /**
   * Starts a node. The arguments are its id, its address, the first members, and a directory, for
   * example {@code n1 10.0.0.1:2380 n1=10.0.0.1:2380,n2=10.0.0.2:2380,n3=10.0.0.3:2380 /var/lib/jobs}.
   */
  public static void main(String[] args) {
    Map<NodeId, InetSocketAddress> firstMembers = NettyTransport.parseAddresses(args[2]);
    JobNode jobs =
        new JobNode(
            NodeId.of(args[0]), args[1], firstMembers, Path.of(args[3]), System.out::println);
    jobs.node.bindToProcess(); // The process ends with the node, and closes it first.
    // Without TLS, everyone who reaches the node's port can administer it.
    ClientService.on(jobs.node.transport())
        .administration(AdminService.of(jobs.node, certificate -> true));
  }
}
