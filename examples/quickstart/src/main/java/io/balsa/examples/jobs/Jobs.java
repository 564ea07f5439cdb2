package io.balsa.examples.jobs;

import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.session.SessionListener;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The state of the job queue. Only one thread uses it, so it needs no lock. */
public class Jobs implements JobQueue, Savable<Jobs.State>, SessionListener {
  public record State(long lastId, List<Job> waiting, SortedMap<Long, Job> running) {}

  private final ObjectContext context;
  private long lastId;
  private Deque<Job> waiting = new ArrayDeque<>();

  /** The job of each session. */
  private SortedMap<Long, Job> running = new TreeMap<>();

  public Jobs(ObjectContext context) {
    this.context = context;
  }

  // example:jobs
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

  // example:end

  @Override
  public List<Job> unfinished() {
    return Stream.concat(running.values().stream(), waiting.stream()).toList();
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
