package io.balsa.raft.recipes;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.recipes.wire.LocksWire;
import io.balsa.raft.recipes.wire.LocksWire.Expire;
import io.balsa.raft.recipes.wire.LocksWire.Lease;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Expires the leases that this member has seen unchanged for their TTL. All members count, so that a new leader needn't
 * start again. The command names the state of each lease, so a stale replica can't expire a renewed one. Runs on one lane.
 */
final class LockExpiry {
  private static final int LEASES_PER_COMMAND_MAX = 512;

  private final Channel channel;
  private final LockMachine machine;

  /** The age of each state. It adds up ticks, so a pause or a jump of the clock counts as one tick. */
  private Map<Lease, Duration> ages = Map.of();

  private CompletableFuture<?> command = CompletableFuture.completedFuture(null);

  LockExpiry(Channel channel, LockMachine machine) {
    this.channel = channel;
    this.machine = machine;
  }

  void onTick(Duration tick, NodeStatus status) {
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
    // Any command starts the barrier of a new epoch, which shouldn't wait for the first request.
    boolean isNewEpoch = new EntryId(status.term(), 0).epoch() != machine.epoch();
    if (status.isLeader() && (isNewEpoch || expired.getLeasesCount() > 0) && command.isDone()) {
      command =
          channel.propose(
              LockMachine.encode(LocksWire.Command.newBuilder().setExpire(expired).build()),
              LockMachine.TRUST_MAX);
    }
  }
}
