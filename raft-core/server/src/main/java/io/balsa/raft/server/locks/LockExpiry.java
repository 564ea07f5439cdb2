package io.balsa.raft.server.locks;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.server.wire.LocksWire.Expire;
import io.balsa.raft.server.wire.LocksWire.Lease;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Expires the leases that this replica has seen unchanged for their TTL. All replicas count, so that a new leader needn't
 * start again. The command names the state of each lease, so a stale replica can't expire a renewed one. Runs on one lane.
 */
public final class LockExpiry {
  private static final int LEASES_PER_COMMAND_MAX = 512;

  private static final int TICKS_PER_TTL = 16;
  private static final Duration TICK_MAX = Duration.ofMillis(500);

  private final RaftNode<?> node;
  private final RaftRuntime.Lane lane;
  private final LockMachine machine;

  /** The age of each state. It adds up ticks, so a pause or a jump of the clock counts as one tick. */
  private Map<Lease, Duration> ages = Map.of();

  private CompletableFuture<?> command = CompletableFuture.completedFuture(null);

  private LockExpiry(RaftNode<?> node, LockMachine machine) {
    this.node = node;
    this.machine = machine;
    this.lane = node.runtime().lane("balsa-lock-expiry");
  }

  /** Watches the leases of a replica until it stops. */
  public static void start(RaftNode<?> node, LockMachine machine) {
    LockExpiry expiry = new LockExpiry(node, machine);
    expiry.scheduleTick();
    var unused = node.stopped().whenComplete((done, failure) -> expiry.lane.shutdown());
  }

  /** Schedules the next tick after a fraction of the shortest TTL. */
  private void scheduleTick() {
    long nanos =
        ages.keySet().stream()
            .mapToLong(lease -> lease.getTtlNanos() / TICKS_PER_TTL)
            .reduce(TICK_MAX.toNanos(), Math::min);
    Duration tick = Duration.ofNanos(nanos);
    lane.schedule(tick, () -> onTick(tick, node.status()));
  }

  private void onTick(Duration tick, NodeStatus status) {
    Map<Lease, Duration> before = ages;
    ages = new HashMap<>();
    Expire.Builder expired = Expire.newBuilder();
    for (Lease lease : machine.leases()) {
      Duration known = before.get(lease);
      Duration age = known == null ? Duration.ZERO : known.plus(tick);
      ages.put(lease, age);
      if (age.toNanos() >= lease.getTtlNanos()
          && expired.getLeasesCount() < LEASES_PER_COMMAND_MAX) {
        expired.addLeases(lease);
      }
    }
    scheduleTick();
    // Any command starts the barrier of a new epoch, which shouldn't wait for the first request.
    boolean isNewEpoch = new EntryId(status.term(), 0).epoch() != machine.epoch();
    if (status.isLeader() && (isNewEpoch || expired.getLeasesCount() > 0) && command.isDone()) {
      Bytes expire = Protobuf.encode(LocksWire.Command.newBuilder().setExpire(expired));
      command = node.propose(SessionStateMachine.withoutSession(expire));
    }
  }
}
