package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.examples.readme.JobQueueExample.Job;
import io.balsa.examples.readme.JobQueueExample.JobQueue;
import io.balsa.examples.readme.JobQueueExample.Jobs;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Caller;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.SimObjectWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimulationBatch;
import io.balsa.raft.testkit.simulator.SimulatorSeeds;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the job queue. docs/library/testing.md contains the code between the markers. */
@Timeout(120)
@Tag("slow")
class JobQueueTest {

  // example:job-simulation
  static class JobWorkload extends SimObjectWorkload<JobQueue> {
    JobWorkload(Supplier<JobQueue> initial) {
      super(JobQueue.class, initial);
    }

    /** A client adds a job, or takes one and finishes it. */
    @Override
    public CompletableFuture<?> work(RaftSession<Bytes> session, SplittableRandom random) {
      if (random.nextInt(3) == 0) {
        return async(session, jobs -> jobs.add("report"));
      }
      return async(session, jobs -> jobs.take(Caller.SELF))
          .thenCompose(
              job ->
                  job.isEmpty()
                      ? CompletableFuture.completedFuture(null)
                      : runAsync(session, jobs -> jobs.finish(job.get().id(), Caller.SELF)));
    }

    /** No job may wait forever for a process that has ended. */
    @Override
    protected void checkObject(JobQueue jobs, SortedSet<Long> openSessions) {
      assertThat(jobs.running()).allMatch(job -> openSessions.contains(job.worker()));
    }

    @Override
    protected Object observeObject(JobQueue jobs) {
      return jobs.waiting();
    }
  }

  @Test
  void jobQueueSurvivesThreeClusters() {
    SimulationBatch.runFresh(3, SimOptions.of(new JobWorkload(Jobs::new)));
  }

  // example:end

  /** Loses the jobs of processes that have crashed. */
  private static final class ForgetfulJobs extends Jobs {
    @Override
    public void onSessionEnded(long worker) {}
  }

  private static String reportFor(Supplier<JobQueue> jobs) {
    SimOptions<?> options = SimOptions.of(new JobWorkload(jobs)).withFaults(Duration.ofSeconds(1));
    return LongStream.rangeClosed(1, 10)
        .mapToObj(seed -> new SimulatorSeeds(options).run(seed, options.scope()))
        .flatMap(Optional::stream)
        .findFirst()
        .map(Finding::report)
        .orElseThrow();
  }

  @Test
  void simulatorReportsJobsOfCrashedWorkers() {
    assertThat(reportFor(ForgetfulJobs::new))
        .contains(": the check of the state has failed: ", "\n  ended sessions ")
        .containsPattern("\n  state after +.*State\\[lastId=")
        .containsPattern("\n    \\S+ +take\\(Caller\\[session=\\d+]\\) .* → Optional");
  }

  @Test
  void jobsOfEndedSessionsWaitAgain() {
    Jobs jobs = new Jobs();
    long job = jobs.add("task");
    assertThat(jobs.take(new Caller(7))).isPresent();
    assertThat(jobs.take(new Caller(8))).isEmpty();
    jobs.onSessionEnded(7);
    assertThat(jobs.take(new Caller(8))).map(Job::id).contains(job);
    assertThatThrownBy(() -> jobs.finish(job, new Caller(7)))
        .isInstanceOf(IllegalArgumentException.class);
    jobs.finish(job, new Caller(8));
    assertThat(jobs.waiting()).isZero();
  }

  @Test
  void failedJobWaitsBehindOthersUntilItsThirdFailure() {
    Jobs jobs = new Jobs();
    long failing = jobs.add("failing");
    long other = jobs.add("other");
    assertThat(jobs.take(new Caller(7))).map(Job::id).contains(failing);
    jobs.fail(failing, new Caller(7));
    assertThat(jobs.take(new Caller(7))).map(Job::id).contains(other);
    jobs.finish(other, new Caller(7));
    for (int i = 0; i < 2; i++) {
      Job again = jobs.take(new Caller(7)).orElseThrow();
      assertThat(again.task()).isEqualTo("failing");
      jobs.fail(again.id(), new Caller(7));
    }
    assertThat(jobs.waiting()).isZero();
  }
}
