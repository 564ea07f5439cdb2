package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.examples.readme.JobLimitExample.JobTimes;
import io.balsa.examples.readme.JobQueueExample.Job;
import io.balsa.examples.readme.JobQueueExample.JobQueue;
import io.balsa.examples.readme.JobQueueExample.Jobs;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.Caller;
import io.balsa.raft.recipes.LeaderTask;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.ReplicatedObjects;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs {@code JobLimitExample}. */
@Timeout(60)
class JobLimitTest {
  private static final Duration LIMIT = Duration.ofSeconds(9);

  private final JobTimes times = new JobTimes();

  private List<Job> overdueAt(int second, Job... running) {
    return times.overdue(Set.of(running), Duration.ofSeconds(second).toNanos(), LIMIT);
  }

  @Test
  void limitDoesNotCountTheTimeBeforeTheJobWasTaken() {
    Job job = new Job(1, "report", 7, 0);
    assertThat(overdueAt(0)).isEmpty();
    // The worker takes the job after 4 s.
    assertThat(overdueAt(5, job)).isEmpty();
    assertThat(overdueAt(10, job)).isEmpty();
    assertThat(overdueAt(15, job)).containsExactly(job);
  }

  @Test
  void limitStartsAgainForTheNextWorker() {
    assertThat(overdueAt(0, new Job(1, "report", 7, 0))).isEmpty();
    assertThat(overdueAt(9, new Job(1, "report", 8, 0))).isEmpty();
    assertThat(overdueAt(10, new Job(1, "report", 7, 0))).isEmpty();
  }

  @Test
  void handlerIsInterruptedAfterItsLimit() throws InterruptedException {
    CountDownLatch interrupted = new CountDownLatch(1);
    Consumer<String> endless =
        task -> {
          try {
            new CountDownLatch(1).await();
          } catch (InterruptedException e) {
            interrupted.countDown();
          }
        };
    assertThatThrownBy(
            () -> JobLimitExample.withLimit(Duration.ofMillis(50), endless).accept("report"))
        .isInstanceOf(IllegalStateException.class);
    interrupted.await();
    JobLimitExample.withLimit(LIMIT, task -> {}).accept("report");
  }

  @Test
  void onlyTheEndOfTheLimitIsWrittenToTheLog() throws InterruptedException {
    NodeId self = NodeId.of("n1");
    ReplicatedObjects objects = new ReplicatedObjects();
    ReplicatedObject<JobQueue> queue = objects.add("jobs", JobQueue.class, new Jobs());
    try (RaftNode<?> node =
        objects.start(
            RaftNode.builder(self, objects)
                .initialVoters(List.of(self))
                .transport(new MemoryNetwork().transport(self))
                .logStore(new MemoryLogStore())
                .snapshotStore(new MemorySnapshotStore()))) {
      queue.sync().add("report");
      long start = System.nanoTime();
      assertThat(queue.sync().take(Caller.SELF)).isPresent();
      long written = node.status().lastIndex();

      Duration limit = Duration.ofMillis(200);
      CountDownLatch takenBack = new CountDownLatch(1);
      queue.addListener(
          () -> {
            if (queue.sync(ReadMode.LOCAL).waiting() == 1) {
              takenBack.countDown();
            }
          });
      try (LeaderTask unused = JobLimitExample.limitJobs(node, queue, limit)) {
        takenBack.await();
      }
      assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(limit.toNanos());
      assertThat(node.status().lastIndex()).isEqualTo(written + 1);
    }
  }
}
