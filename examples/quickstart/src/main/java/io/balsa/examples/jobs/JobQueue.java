package io.balsa.examples.jobs;

import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.Topic;
import java.util.List;
import java.util.Optional;

/** A queue whose jobs run until a worker has finished them. */
public interface JobQueue {
  // example:job-queue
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
  // example:end
}
