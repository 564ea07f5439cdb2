package io.balsa.examples.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.SimCluster;
import io.balsa.raft.testkit.simulator.RunScope;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the job queue example. docs/library/testing.md quotes the code between the markers. */
@Tag("slow")
class JobQueueTest {
  // example:job-simulation
  @Test
  void everyJobRuns() {
    SimCluster.runFresh(
        2,
        cluster -> {
          Set<Long> added = new TreeSet<>();
          Set<Long> run = new TreeSet<>();
          cluster.startHosts(JobService::host);
          cluster.startClient(
              "producer",
              process -> {
                JobQueue jobs = JobService.queue(process.client()).sync();
                process.repeat(Duration.ofSeconds(1), () -> added.add(jobs.add("report")));
              });
          cluster.startClient(
              "worker", process -> JobService.work(process.client(), job -> run.add(job.id())));

          cluster.runWithFaults();

          cluster.eventually(client -> assertThat(added).isSubsetOf(run));
        });
  }

  // example:end

  @Test
  void nextReleaseRunsBesideTheFormer() {
    SimCluster.runFresh(
        1,
        cluster -> {
          start(cluster, JobService::host);
          // example:job-upgrade
          Function<ObjectContext, JobQueue> next =
              context ->
                  new Jobs(context) {
                    @Override
                    public long add(String task) {
                      return super.add(context.version() >= 1 ? task.strip() : task);
                    }
                  };
          cluster.upgradeWithFaults(host ->
              host.group("jobs", ReplicatedObject.hosting(JobQueue.class, next, Codec.json(), 1)));
          // example:end
        });
  }

  @Test
  void changedCommandFailsTheRun() {
    assertThat(
            failureOf(cluster -> {
              start(cluster, JobService::host);
              cluster.upgradeWithFaults(rewritingTasks(String::strip));
            }))
        .contains("has computed");
  }

  @Test
  void commandThatReadsTheClockFailsTheRun() {
    assertThat(
            failureOf(cluster -> {
              start(cluster, rewritingTasks(task -> task + System.nanoTime()));
              cluster.runWithFaults();
            }))
        .contains("has computed");
  }

  @Test
  void assertionOfAWorkerFailsTheRun() {
    assertThat(
            failureOf(cluster -> {
              start(cluster, JobService::host);
              cluster.startClient(
                  "worker",
                  process ->
                      JobService.work(
                          process.client(),
                          job -> assertThat(job.task()).as("the task").isEmpty()));
              cluster.runWithFaults();
            }))
        .contains("the task");
  }

  private static Consumer<RaftServer.Builder> rewritingTasks(UnaryOperator<String> rewrite) {
    Function<ObjectContext, JobQueue> jobs =
        context ->
            new Jobs(context) {
              @Override
              public long add(String task) {
                return super.add(rewrite.apply(task));
              }
            };
    return host -> host.group("jobs", ReplicatedObject.hosting(JobQueue.class, jobs));
  }

  private static void start(SimCluster cluster, Consumer<RaftServer.Builder> application) {
    cluster.startHosts(application);
    cluster.startClient(
        "producer",
        process -> {
          JobQueue jobs = JobService.queue(process.client()).sync();
          process.repeat(Duration.ofSeconds(1), () -> jobs.add(" report "));
        });
  }

  private static String failureOf(Consumer<SimCluster> script) {
    return LongStream.rangeClosed(1, 10)
        .mapToObj(seed -> SimCluster.runner(script).run(seed, RunScope.FULL))
        .flatMap(Optional::stream)
        .findFirst()
        .orElseThrow()
        .report();
  }
}
