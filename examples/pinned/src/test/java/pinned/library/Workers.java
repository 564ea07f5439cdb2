package pinned.library;

import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Topic;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.session.SessionListener;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The code of docs/library/workers.md. */
final class Workers {
  interface JobQueue {
    /** The number of waiting jobs, after each change. */
    Topic<Integer> WAITING = Topic.of("waiting", Integer.class);

    /** A job, whose attempts are counted from 1. */
    record Job(long id, String task, int attempt) {}

    long add(String task);

    /** Assigns the next job to the caller's session. */
    Optional<Job> take();

    void finish(long job);

    @Query
    List<Job> unfinished();
  }

  static class Jobs implements JobQueue, Savable<Jobs.State>, SessionListener {
    record State(long lastId, List<Job> waiting, SortedMap<Long, Job> running) {}

    private final ObjectContext context;
    private long lastId;
    private Deque<Job> waiting = new ArrayDeque<>();
    private SortedMap<Long, Job> running = new TreeMap<>();

    Jobs(ObjectContext context) {
      this.context = context;
    }

    @Override
    public long add(String task) {
      enqueue(new Job(++lastId, task, 1));
      return lastId;
    }

    private void enqueue(Job job) {
      waiting.add(job);
      context.publish(WAITING, "", waiting.size());
    }

    @Override
    public Optional<Job> take() {
      if (running.containsKey(context.session())) {
        throw new IllegalStateException("this worker hasn't finished its last job");
      }
      Job job = waiting.poll();
      if (job != null) {
        running.put(context.session(), job);
        context.publish(WAITING, "", waiting.size());
      }
      return Optional.ofNullable(job);
    }

    @Override
    public void finish(long id) {
      Job job = running.get(context.session());
      if (job == null || job.id() != id) {
        throw new IllegalStateException("this worker doesn't have the job " + id);
      }
      running.remove(context.session());
    }

    /** The worker has failed, or was closed, killed or cut off. */
    @Override
    public void onSessionEnded(long session) {
      Job job = running.remove(session);
      if (job != null) {
        enqueue(new Job(job.id(), job.task(), job.attempt() + 1));
      }
    }

    @Override
    public List<Job> unfinished() {
      return List.copyOf(waiting);
    }

    @Override
    public State save() {
      return new State(lastId, List.copyOf(waiting), new TreeMap<>(running));
    }

    @Override
    public void load(State saved) {
      lastId = saved.lastId();
      waiting = new ArrayDeque<>(saved.waiting());
      running = new TreeMap<>(saved.running());
    }
  }

  static final class JobService {
    static void host(RaftServer.Builder builder) {
      builder.group("jobs", ReplicatedObject.hosting(JobQueue.class, Jobs::new));
    }

    static ReplicatedObject<JobQueue> queue(RaftService service) {
      return ReplicatedObject.of(service.group("jobs"), JobQueue.class);
    }

    static Subscription work(RaftService service, Consumer<JobQueue.Job> handler) {
      ReplicatedObject<JobQueue> queue = queue(service);
      Subscription worker =
          queue.work(
              JobQueue.WAITING,
              JobQueue::take,
              (jobs, job) -> {
                handler.accept(job);
                jobs.finish(job.id());
              });
      return worker;
    }
  }
}
