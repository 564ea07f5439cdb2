package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine.SessionListener;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A worker whose job is taken, but the group no longer has the result when the worker asks for it again. */
@Timeout(120)
final class LostResultTest {

  interface Jobs {
    void add(long job);

    Optional<Long> take(Caller worker);

    @Query
    int waiting();
  }

  /** The session that has taken each job; 0 for a waiting one. */
  private static final class JobsState implements Jobs, Savable<Map<Long, Long>>, SessionListener {
    private final Map<Long, Long> jobs = new TreeMap<>();

    @Override
    public void add(long job) {
      jobs.put(job, 0L);
    }

    @Override
    public Optional<Long> take(Caller worker) {
      Optional<Long> next =
          jobs.entrySet().stream()
              .filter(job -> job.getValue() == 0)
              .map(Map.Entry::getKey)
              .findFirst();
      next.ifPresent(job -> jobs.put(job, worker.session()));
      return next;
    }

    @Override
    public int waiting() {
      return (int) jobs.values().stream().filter(session -> session == 0).count();
    }

    @Override
    public void onSessionEnded(long session) {
      jobs.replaceAll((job, owner) -> owner == session ? 0L : owner);
    }

    @Override
    public Map<Long, Long> save() {
      return new TreeMap<>(jobs);
    }

    @Override
    public void load(Map<Long, Long> saved) {
      jobs.putAll(saved);
    }
  }

  private static final class Process {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedObject<Jobs> jobs = objects.add("jobs", Jobs.class, new JobsState());
  }

  @Test
  void jobWhoseResultWasLostIsTakenAgain() throws Exception {
    SessionLimits limits =
        SessionLimits.DEFAULT.withResultBytesMax(0).withTtl(Duration.ofMinutes(10));
    List<Process> processes = Stream.generate(Process::new).limit(3).toList();
    CountDownLatch hasSeenJob = new CountDownLatch(1);
    CountDownLatch isDeaf = new CountDownLatch(1);
    BlockingQueue<Long> done = new LinkedBlockingQueue<>();
    try (MemoryGroup<SessionResult<Bytes>> group =
        new MemoryGroup<>(processes.stream().map(process -> process.objects).toList())) {
      for (int i = 0; i < processes.size(); i++) {
        processes.get(i).objects.connect(group.node(i), limits).join();
      }
      NodeId leader = group.leader().status().self();
      int leaderAt = Integer.parseInt(leader.value().substring(1));
      int worker = (leaderAt + 1) % 3;
      processes
          .get(worker)
          .jobs
          .whenever(
              jobs -> jobs.waiting() > 0,
              jobs -> {
                hasSeenJob.countDown();
                isDeaf.await();
                jobs.take(Caller.SELF).ifPresent(done::add);
              });
      processes.get(leaderAt).jobs.sync().add(7);
      hasSeenJob.await();
      group.network().cutOneWay(leader, NodeId.of("n" + worker));
      isDeaf.countDown();
      while (processes.get(leaderAt).jobs.sync().waiting() > 0) {
        Thread.onSpinWait();
      }
      group.network().heal();
      assertThat(done.poll(60, TimeUnit.SECONDS)).isEqualTo(7);
    }
  }

  /** Results are lost during network faults, so the request to end the session can fail as well. */
  @Test
  void sessionEndsAlthoughItsNodeHadNoLeaderAtFirst() throws Exception {
    List<Process> processes = Stream.generate(Process::new).limit(3).toList();
    try (MemoryGroup<SessionResult<Bytes>> group =
        new MemoryGroup<>(processes.stream().map(process -> process.objects).toList())) {
      Process worker = processes.get(0);
      worker.objects.connect(group.node(0)).join();
      worker.jobs.sync().add(7);
      assertThat(worker.jobs.sync().take(Caller.SELF)).contains(7L);
      CountDownLatch hasNoLeader = new CountDownLatch(1);
      group
          .node(0)
          .addListener(status -> status.leader().ifPresentOrElse(id -> {}, hasNoLeader::countDown));
      group.network().isolate(NodeId.of("n0"));
      hasNoLeader.await();

      worker.objects.connection().endSession(worker.objects.connection().session().join().id());
      var unused = group.node(0).propose(Bytes.EMPTY).join(); // is rejected after that request
      group.network().heal();

      CountDownLatch isWaitingAgain = new CountDownLatch(1);
      worker.jobs.whenever(
          jobs -> jobs.waiting() > 0 && isWaitingAgain.getCount() > 0,
          jobs -> isWaitingAgain.countDown());
      assertThat(isWaitingAgain.await(30, TimeUnit.SECONDS)).isTrue();
    }
  }
}
