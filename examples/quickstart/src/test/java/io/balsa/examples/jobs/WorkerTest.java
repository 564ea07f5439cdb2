package io.balsa.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.examples.jobs.JobQueue.Job;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.testkit.SimClient;
import io.balsa.raft.testkit.SimCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The library's workers with the job queue, in virtual time. The workload {@code jobs} of the simulator adds faults. */
@Tag("slow")
class WorkerTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private final List<String> steps = new ArrayList<>();

  private final Set<Long> endedSessions = new HashSet<>();

  /** The number of calls of {@code take}, summed over all three replicas. */
  private int takes;

  private Runnable onTake = () -> takes++;

  private final class CountedJobs extends Jobs {
    private final ObjectContext context;

    CountedJobs(ObjectContext context) {
      super(context);
      this.context = context;
    }

    /** Adds the job, and then publishes a count of 0 under another key. That event must not hide the job from the workers. */
    @Override
    public long add(String task) {
      long id = super.add(task);
      context.publish(WAITING, "other", 0);
      return id;
    }

    @Override
    public void onSessionEnded(long session) {
      endedSessions.add(session);
      super.onSessionEnded(session);
    }

    @Override
    public Optional<Job> take() {
      onTake.run();
      return super.take();
    }
  }

  @Test
  void idleWorkersAreSilentAndFewOfThemAskForANewJob() {
    simulate(cluster -> {
      for (int i = 0; i < 30; i++) {
        cluster.startClient(
            "worker", process -> JobService.work(process.client(), job -> steps.add(job.task())));
      }
      cluster.call(client -> {
        sleep(client, 10);
        assertThat(takes / 3).as("one at each start").isEqualTo(30);
        assertThat(endedSessions).hasSize(30);
        takes = 0;
        for (int i = 1; i <= 10; i++) {
          add(client);
          sleep(client, 1);
          assertThat(steps).hasSize(i);
        }
        assertThat(takes / 3).isBetween(10, 30);
      });
    });
  }

  @Test
  void jobsOfABurstRunAtTheSameTime() {
    simulate(cluster -> {
      for (int i = 0; i < 5; i++) {
        cluster.startClient("worker", process -> work(process, HOUR));
      }
      cluster.call(client -> {
        sleep(client, 1);
        IntStream.range(0, 5).forEach(i -> add(client));
        sleep(client, 2);
      });
    });
    assertThat(steps).hasSize(5).containsOnly("attempt 1");
  }

  @Test
  void closedWorkerIsInterruptedAndAnotherFinishesItsJob() {
    simulateOneJob(process -> {
      Subscription worker = work(process, HOUR);
      sleep(process.client(), 1);
      worker.close();
      sleep(process.client(), 1);
      work(process, Duration.ZERO);
    });
    assertThat(steps).containsExactly("attempt 1", "interrupted", "attempt 2", "finished");
  }

  @Test
  void failedJobIsRepeated() {
    simulateOneJob(process ->
        JobService.work(
            process.client(),
            job -> {
              steps.add("attempt " + job.attempt());
              if (job.attempt() <= 2) {
                throw new IllegalStateException("planned");
              }
            }));
    assertThat(steps).containsExactly("attempt 1", "attempt 2", "attempt 3");
  }

  @Test
  void jobThatTheTaskLeavesUnfinishedIsRepeated() {
    simulateOneJob(process ->
        JobService.queue(process.client())
            .work(
                JobQueue.WAITING,
                JobQueue::take,
                (jobs, job) -> steps.add("attempt " + job.attempt())));
    assertThat(steps).startsWith("attempt 1", "attempt 2", "attempt 3");
  }

  @Test
  void queriesOfAClosedWorkerFail() {
    simulateOneJob(process -> {
      Subscription worker =
          JobService.queue(process.client())
              .work(
                  JobQueue.WAITING,
                  JobQueue::take,
                  (jobs, job) -> {
                    assertThatThrownBy(() -> process.sleep(HOUR))
                        .isInstanceOf(InterruptedException.class);
                    assertThatThrownBy(jobs::unfinished).isInstanceOf(SessionException.class);
                    steps.add("refused");
                  });
      sleep(process.client(), 1);
      worker.close();
    });
    assertThat(steps).containsExactly("refused");
  }

  @Test
  void closingTheClientWaitsForAllStuckWorkersAtOnce() {
    simulateOneJob(process -> {
      for (int i = 0; i < 8; i++) {
        add(process.client());
        JobService.work(process.client(), job -> sleep(process.client(), 60));
      }
      sleep(process.client(), 1);
      process.client().close();
      steps.add("closed within nine seconds");
    });
    assertThat(steps).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"5, finished", "60, interrupted"})
  void closingTheClientGivesAJobSixSeconds(int seconds, String end) {
    simulateOneJob(process -> {
      work(process, Duration.ofSeconds(seconds));
      sleep(process.client(), 1);
      add(process.client());
      process.client().close();
      steps.add("closed");
    });
    assertThat(steps).containsExactly("attempt 1", end, "closed");
  }

  /** A command must not call a replicated object, because every replica would send that nested call. */
  @Test
  void commandCannotCallReplicatedObjects() {
    simulate(cluster ->
        cluster.call(client -> {
          ReplicatedObject<JobQueue> queue = JobService.queue(client);
          onTake = () -> queue.sync().add("nested");
          assertThatThrownBy(queue.sync()::take).hasMessageContaining("has called jobs.add");
        }));
  }

  /** Starts a worker that tries to finish its job even after an interrupt. */
  private Subscription work(SimClient process, Duration duration) {
    return JobService.queue(process.client())
        .work(
            JobQueue.WAITING,
            JobQueue::take,
            (jobs, job) -> {
              steps.add("attempt " + job.attempt());
              try {
                process.sleep(duration);
              } catch (InterruptedException e) {
                steps.add("interrupted");
              }
              jobs.finish(job.id());
              steps.add("finished");
            });
  }

  private static void add(RaftClient client) {
    JobService.queue(client).sync().add("task");
  }

  private static void sleep(RaftClient client, int seconds) {
    client.runtime().awaitQuietly(new CompletableFuture<>(), Duration.ofSeconds(seconds));
  }

  private void simulateOneJob(SimClient.Program program) {
    simulate(cluster -> {
      cluster.call(WorkerTest::add);
      cluster.startClient("worker", program);
      cluster.call(client -> sleep(client, 10));
    });
  }

  private void simulate(Consumer<SimCluster> script) {
    var jobs = ReplicatedObject.hosting(JobQueue.class, CountedJobs::new);
    Consumer<SimCluster> start =
        cluster ->
            cluster.startHosts(
                host -> host.group("jobs", jobs).sessionTtl(HOUR).eventBytesMax(1 << 20));
    SimCluster.run(1, start.andThen(script));
  }
}
