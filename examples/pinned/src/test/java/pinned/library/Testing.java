package pinned.library;

import static org.assertj.core.api.Assertions.assertThat;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.SimCluster;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.SimWorkload;
import io.balsa.raft.testkit.simulator.SimulationBatch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import pinned.library.Members.Counter;
import pinned.library.Workers.JobQueue;
import pinned.library.Workers.JobService;
import pinned.library.Workers.Jobs;

/** The code of docs/library/testing.md. */
final class Testing {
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

  static void upgrade(SimCluster cluster) {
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
  }

  /** Creates the state machine, random commands for it, and the result of a read. */
  static final SimWorkload<Counter> COUNTER =
      new SimWorkload<>() {
        @Override
        public Counter create() {
          return new Counter();
        }

        @Override
        public Bytes command(SplittableRandom random, long number) {
          return Bytes.ofLong(number); // every command must be unique
        }

        @Override
        public Object observe(Counter counter, long number) {
          return counter.value;
        }
      };

  @Test
  void counterSurvivesTwentyClusters() {
    SimulationBatch.runFresh(20, SimOptions.of(COUNTER));
  }

  static void inMemory(Path dir) {
    MemoryNetwork network = new MemoryNetwork();
    RaftServer.Builder builder = RaftServer.builder("n1", dir, "n1=n1").network(network);
    RaftClient client = RaftClient.builder("n1").network(network).connect();
  }
}
