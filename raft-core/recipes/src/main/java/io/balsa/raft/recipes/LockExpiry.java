package io.balsa.raft.recipes;

import io.balsa.raft.recipes.LockState.Ticket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Expires the tickets that this member has seen unchanged for their TTL. All members count, so that a new leader needn't
 * start again. The command names versions, so a stale replica can't expire a renewed ticket. Runs on one lane.
 */
final class LockExpiry {
  private static final int VERSIONS_PER_COMMAND_MAX = 4096;

  private final ReplicatedObject<LockOperations> object;
  private final LockState state;

  /** The age of each version. It adds up ticks, so a pause or a jump of the clock counts as one tick. */
  private Map<Long, Duration> ages = Map.of();

  private CompletableFuture<?> command = CompletableFuture.completedFuture(null);

  LockExpiry(ReplicatedObject<LockOperations> object, LockState state) {
    this.object = object;
    this.state = state;
  }

  void onTick(Duration tick, boolean isLeader) {
    Map<Long, Duration> before = ages;
    ages = new HashMap<>();
    SortedSet<Long> expired = new TreeSet<>();
    for (Ticket ticket : state.tickets()) {
      Duration known = before.get(ticket.version());
      Duration age = known == null ? Duration.ZERO : known.plus(tick);
      ages.put(ticket.version(), age);
      if (age.compareTo(ticket.request().ttl()) >= 0 && expired.size() < VERSIONS_PER_COMMAND_MAX) {
        expired.add(ticket.version());
      }
    }
    if (isLeader && !expired.isEmpty() && command.isDone()) {
      command = object.runAsync(on -> on.expire(expired));
    }
  }
}
