package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.examples.readme.JobQueueExample.Job;
import io.balsa.examples.readme.JobQueueExample.JobNode;
import io.balsa.examples.readme.JobQueueExample.JobQueue;
import io.balsa.examples.readme.JobQueueExample.Jobs;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.recipes.Caller;
import io.balsa.raft.recipes.ReplicatedObject;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionException;
import io.balsa.raft.testkit.simulator.Coverage;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimSessionWorkload;
import io.balsa.raft.testkit.simulator.SimulationBatch;
import io.balsa.raft.testkit.simulator.SimulatorSeeds;
import io.balsa.raft.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the job queue. docs/library/testing.md contains the code between the markers. */
@Timeout(120)
class JobQueueTest {

  // example:job-simulation
  static final SimSessionWorkload<ReplicatedObjects, Bytes> JOB_QUEUE =
      new SimSessionWorkload<>() {
        private final ReplicatedObject<JobQueue> jobs = queue(create());

        private static ReplicatedObject<JobQueue> queue(ReplicatedObjects objects) {
          return objects.get("jobs", JobQueue.class);
        }

        /** Called at each start of a node. */
        @Override
        public ReplicatedObjects create() {
          ReplicatedObjects objects = new ReplicatedObjects();
          objects.add("jobs", JobQueue.class, new Jobs());
          return objects;
        }

        /** A client adds a job, or takes one, which it then finishes or not. */
        @Override
        public CompletableFuture<?> work(RaftSession<Bytes> session, SplittableRandom random) {
          if (random.nextInt(3) == 0) {
            return jobs.async(session, queue -> queue.add("report"));
          }
          return jobs.async(session, queue -> queue.take(Caller.SELF))
              .thenCompose(
                  taken -> {
                    long job = taken.map(Job::id).orElse(0L);
                    if (job == 0) {
                      return CompletableFuture.completedFuture(null);
                    }
                    return switch (random.nextInt(4)) {
                      case 0 -> jobs.runAsync(session, queue -> queue.fail(job, Caller.SELF));
                      case 1 -> finishTooLate(session, job);
                      default -> jobs.runAsync(session, queue -> queue.finish(job, Caller.SELF));
                    };
                  });
        }

        /** Takes the job back, as the leader does after a time limit. The worker must notice it. */
        private CompletableFuture<Void> finishTooLate(RaftSession<Bytes> session, long job) {
          return jobs.runAsync(session, queue -> queue.takeBack(job, session.id()))
              .thenCompose(done -> jobs.runAsync(session, queue -> queue.finish(job, Caller.SELF)))
              .handle((done, failure) -> failure)
              .thenAccept(
                  failure ->
                      assertThat(failure)
                          .as("the failure of finish after takeBack")
                          .cause()
                          .isInstanceOfAny(IllegalArgumentException.class, SessionException.class));
        }

        /** No job may wait forever for a process that has ended. */
        @Override
        public void check(ReplicatedObjects objects, SortedSet<Long> openSessions) {
          Set<Job> running = queue(objects).local().running();
          assertThat(openSessions).containsAll(running.stream().map(Job::worker).toList());
        }

        @Override
        public Object observe(ReplicatedObjects objects, long number) {
          return queue(objects).local().waiting();
        }
      };

  @Test
  void jobQueueSurvivesFiveClusters() {
    SimulationBatch.Totals totals = SimulationBatch.runFresh(5, SimOptions.of(JOB_QUEUE));
    assertThat(totals.reached()).containsKey(Coverage.SESSION_APPLIED);
  }

  // example:end

  /** Loses the jobs of processes that have crashed. */
  private static final class ForgetfulJobs extends Jobs {
    @Override
    public void onSessionEnded(long worker) {}
  }

  /** Lets a worker finish a job that isn't its own any more. */
  private static final class CarelessJobs extends Jobs {
    @Override
    public void finish(long job, Caller worker) {
      if (running().stream().anyMatch(any -> any.id() == job && any.worker() == worker.session())) {
        super.finish(job, worker);
      }
    }
  }

  /** Runs the job queue with another version of the object. */
  private record OtherJobs(Supplier<Jobs> jobs)
      implements SimSessionWorkload<ReplicatedObjects, Bytes> {
    @Override
    public ReplicatedObjects create() {
      ReplicatedObjects objects = new ReplicatedObjects();
      objects.add("jobs", JobQueue.class, jobs.get());
      return objects;
    }

    @Override
    public CompletableFuture<?> work(RaftSession<Bytes> session, SplittableRandom random) {
      return JOB_QUEUE.work(session, random);
    }

    @Override
    public void check(ReplicatedObjects objects, SortedSet<Long> openSessions) {
      JOB_QUEUE.check(objects, openSessions);
    }

    @Override
    public Object observe(ReplicatedObjects objects, long number) {
      return JOB_QUEUE.observe(objects, number);
    }
  }

  private static String reportFor(Supplier<Jobs> jobs) {
    SimOptions<?> options = SimOptions.of(new OtherJobs(jobs)).withFaults(Duration.ofSeconds(1));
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
        .containsPattern("\n  state after +.*jobs = State\\[lastId=")
        .containsPattern("\n    \\S+ +jobs\\.take\\(Caller\\[session=\\d+]\\) .* → Optional");
  }

  @Test
  void simulatorReportsJobsThatAreFinishedTooLate() {
    assertThat(reportFor(CarelessJobs::new)).contains("the failure of finish after takeBack");
  }

  @Test
  void workersFinishTheReportsOfTheLeader(@TempDir Path dir) throws InterruptedException {
    String address = "127.0.0.1:" + FreePorts.take();
    BlockingQueue<String> done = new LinkedBlockingQueue<>();
    JobNode process =
        new JobNode(
            NodeId.of("n1"),
            address,
            NettyTransport.parseAddresses("n1=" + address),
            dir,
            done::add);
    try (process.node) {
      assertThat(done.poll(60, TimeUnit.SECONDS)).isEqualTo("report");
      assertThat(process.queue.sync().add("other")).isEqualTo(2);
      assertThat(done.poll(60, TimeUnit.SECONDS)).isEqualTo("other");
    }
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
