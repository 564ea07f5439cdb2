package io.balsa.raft.server.locks;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import io.balsa.raft.server.wire.JobLeasesWire.JobLease;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Measures lower bounds for the ages of job leases by the monotonic clock. All replicas count, so that a new leader needn't
 * start again. The leader reports the ages when one reaches a limit, and at checkpoints, which outlast restarts. Runs on one lane.
 */
public final class JobLeaseAging {
  private static final Duration TICK = Duration.ofMillis(50);
  private static final long CHECKPOINT_NANOS = Duration.ofSeconds(10).toNanos();

  /** A pause or a jump of the clock counts at most this much. */
  private static final long STEP_NANOS_MAX = Duration.ofSeconds(1).toNanos();

  private final RaftNode<?> node;
  private final JobLeaseMachine machine;

  // All times are in nanoseconds.
  private Map<Long, Long> agesById = Map.of();
  private long lastTick;
  private long uptime;
  private long checkpointUptime;
  private CompletableFuture<?> command = CompletableFuture.completedFuture(null);

  private JobLeaseAging(RaftNode<?> node, JobLeaseMachine machine) {
    this.node = node;
    this.machine = machine;
  }

  /** Watches the leases of a replica until it stops. */
  public static void start(RaftNode<?> node, JobLeaseMachine machine) {
    RaftRuntime.Lane lane = node.runtime().lane("balsa-job-leases");
    lane.repeat(TICK, new JobLeaseAging(node, machine)::onTick);
    var unused = node.stopped().whenComplete((done, failure) -> lane.shutdown());
  }

  private void onTick() {
    List<JobLease> leases = machine.leases(); // before the clock, or a new lease could seem older
    long now = node.runtime().nanoTime();
    long step = Math.min(now - lastTick, STEP_NANOS_MAX);
    lastTick = now;
    uptime += step;
    boolean isCheckpoint = uptime >= checkpointUptime;
    Map<Long, Long> before = agesById;
    agesById = new HashMap<>();
    JobCommand.Builder report = JobCommand.newBuilder().setAction(JobCommand.Action.AGE);
    for (JobLease lease : leases) {
      Long known = before.get(lease.getId());
      long reported = lease.getAgeMillis();
      long age = Math.max(known == null ? 0 : known + step, reported * 1_000_000);
      agesById.put(lease.getId(), age);
      long limit =
          reported < lease.getAtLeastMillis() ? lease.getAtLeastMillis() : lease.getAtMostMillis();
      if (isCheckpoint || NANOSECONDS.toMillis(age) >= limit) {
        report.addAgesBuilder().setId(lease.getId()).setAgeMillis(NANOSECONDS.toMillis(age));
      }
    }
    NodeStatus status = node.status();
    // Any command starts the barrier of a new epoch, which shouldn't wait for the first job.
    boolean isNewEpoch = new EntryId(status.term(), 0).epoch() != machine.epoch();
    if (status.isLeader() && (isNewEpoch || report.getAgesCount() > 0) && command.isDone()) {
      command = node.propose(SessionStateMachine.withoutSession(Protobuf.encode(report)));
      if (isCheckpoint) { // sooner at first, in case the replicas keep restarting
        checkpointUptime = uptime + Math.min(uptime, CHECKPOINT_NANOS);
      }
    }
  }
}
