package io.balsa.kv.call;

import io.balsa.kv.api.KvError;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Rejects calls with the header {@code hasleader: true} while this member knows no leader, and ends their open
 * streams when the member has lost its leader. The client then continues at another member. Thread-safe.
 */
public final class LeaderRequirement {
  /**
   * How long streams remain open without a leader, in election timeouts. Most elections end earlier. etcd ends the
   * streams after two to three timeouts.
   */
  private static final int STREAM_TIMEOUTS = 2;

  /**
   * How long keep-alive streams remain open without a leader, in election timeouts. They end earlier than in etcd, because the
   * client's leases expire unless the client renews them at another member in time.
   */
  private static final int RENEWAL_TIMEOUTS = 1;

  private final BooleanSupplier hasLeader;
  private final Duration electionTimeout;
  private final Lane lane;
  private final Set<StreamCall<?>> streams = Collections.synchronizedSet(new LinkedHashSet<>());
  private final Set<StreamCall<?>> renewals = Collections.synchronizedSet(new LinkedHashSet<>());

  /** Empty while there is a leader. Guarded by this. */
  private final List<RaftRuntime.Timer> timers = new ArrayList<>();

  public LeaderRequirement(BooleanSupplier hasLeader, Duration electionTimeout, Lane lane) {
    this.hasLeader = hasLeader;
    this.electionTimeout = electionTimeout;
    this.lane = lane;
  }

  /** @throws io.balsa.kv.api.KvException NO_LEADER if this member knows no leader */
  void require(Rpc rpc, StreamCall<?> call) {
    if (!rpc.isUnary()) {
      // Added before the check, so that the stream also ends if the leader is lost after the check.
      Set<StreamCall<?>> open = rpc.has(Rpc.Trait.RENEWAL) ? renewals : streams;
      open.add(call);
      call.onEnd(() -> open.remove(call));
    }
    if (!hasLeader.getAsBoolean()) {
      throw KvError.NO_LEADER.exception();
    }
  }

  /** Must be called after each change of the leader. */
  public synchronized void onLeaderChange() {
    if (hasLeader.getAsBoolean()) {
      timers.forEach(RaftRuntime.Timer::cancel);
      timers.clear();
    } else if (timers.isEmpty()) {
      timers.add(endAfter(STREAM_TIMEOUTS, streams));
      timers.add(endAfter(RENEWAL_TIMEOUTS, renewals));
    }
  }

  private RaftRuntime.Timer endAfter(int timeouts, Set<StreamCall<?>> calls) {
    return lane.schedule(
        electionTimeout.multipliedBy(timeouts),
        () -> List.copyOf(calls).forEach(call -> call.fail(KvError.NO_LEADER.exception())));
  }
}
