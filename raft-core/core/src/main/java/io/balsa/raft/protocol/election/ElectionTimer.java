package io.balsa.raft.protocol.election;

import io.balsa.raft.model.NodeId;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * The randomized election timer (paper §5.2). It expires between 1 and 1.5 election timeouts after the last contact
 * with a leader. An election takes only a few messages and flushes, so a random delay of up to half a timeout is enough
 * to prevent most split votes.
 *
 * <p>A candidate waits for 1 to 2 timeouts, plus the time that it expects the voters' flushes to take. This time is granted in
 * steps, so that the wait ends early if disks become fast again.
 */
public final class ElectionTimer {
  /** The longest first step of the wait for flushes, in election timeouts. Each further step takes at most one timeout. */
  private static final int FIRST_STEP_TIMEOUTS_MAX = 4;

  private final long timeoutNanos;
  private final long retryNanos;
  private final SplittableRandom random;

  private long deadline;

  /** The deadline without the time for the voters' flushes; empty unless the timer allows for them. */
  private OptionalLong deadlineWithoutFlushes = OptionalLong.empty();

  /** Whether the timer was already restarted once because this process was suspended, since the last contact with a leader. */
  private boolean isProlonged;

  /** The last leader, if its process is known to have ended. Elections then don't wait for this leader's vote. */
  private Optional<NodeId> failedLeader = Optional.empty();

  /** @param retryNanos the delay between elections when the leader is known to have failed */
  public ElectionTimer(long timeoutNanos, long retryNanos, long seed, long now) {
    this.timeoutNanos = timeoutNanos;
    this.retryNanos = retryNanos;
    this.random = new SplittableRandom(seed);
    restartAfterStart(now);
  }

  /** Starts the timer with a delay that is long enough for an active leader to contact this node first. */
  public final void restartAfterStart(long now) {
    expireAt(now + 2 * retryNanos + random.nextLong(timeoutNanos));
  }

  /** Schedules an early retry of the election. This is safe only without an active leader, which frequent retries could disrupt. */
  public void restartSoon(long now) {
    expireAt(now + retryNanos + random.nextLong(retryNanos));
  }

  public long deadline() {
    return deadline;
  }

  public boolean isDue(long now) {
    return now - deadline >= 0;
  }

  /**
   * Restarts an expired timer if this process was suspended, or got no CPU time, when the timer expired. Messages of the
   * leader may then be waiting, and the leader may have been suspended, too. Returns false if the timer has expired again
   * since.
   */
  public boolean prolongAfterSuspension(long now) {
    if (isProlonged || failedLeader.isPresent() || now - deadline < retryNanos) {
      return false;
    }
    restart(now);
    isProlonged = true;
    return true;
  }

  /** Restarts the timer after contact with a leader or after granting a vote. */
  public void restart(long now) {
    isProlonged = false;
    failedLeader = Optional.empty();
    expireAt(now + timeoutNanos + random.nextLong(timeoutNanos / 2));
  }

  /**
   * Restarts the timer after the leader's host has been silent for an election timeout. The whole delay is random, to
   * spread the elections of all groups that detect the silence at the same time.
   */
  public void restartAfterSilence(long now) {
    failedLeader = Optional.empty();
    expireAt(now + random.nextLong(timeoutNanos));
  }

  /** Schedules the next pre-vote, in case the current one fails. */
  public void restartForPreVote(long now) {
    if (failedLeader.isPresent()) {
      restartSoon(now);
    } else {
      restart(now);
    }
  }

  /** Schedules the next election after at least a full timeout, because voters write to disk before they respond. */
  public void restartForVote(long now) {
    expireAt(now + timeoutNanos + random.nextLong(timeoutNanos));
  }

  /** Extends a timer that was just restarted by the time that the voters' flushes should take, or by the first step of this time. */
  public void allowForFlushes(long flushesNanos) {
    deadlineWithoutFlushes = OptionalLong.of(deadline);
    deadline += Math.min(flushesNanos, FIRST_STEP_TIMEOUTS_MAX * timeoutNanos);
  }

  /**
   * Extends an expired timer by the next step of the time for flushes. Returns false if this time is over, or if the timer doesn't
   * {@linkplain #allowForFlushes allow for flushes}.
   *
   * @param flushesNanos the whole time for the flushes, as estimated now
   */
  public boolean prolongForFlushes(long now, long flushesNanos) {
    if (deadlineWithoutFlushes.isEmpty()) {
      return false;
    }
    long remainingNanos = deadlineWithoutFlushes.getAsLong() + flushesNanos - now;
    if (remainingNanos <= 0) {
      return false;
    }
    deadline = now + Math.min(remainingNanos, timeoutNanos);
    return true;
  }

  /** Schedules a retry soon after a lost election if the leader is known to have failed. */
  public void onElectionLost(long now) {
    if (failedLeader.isPresent()) {
      restartForPreVote(now);
    }
  }

  /** Postpones the election to the given time plus a random delay. */
  public void postponeUntil(long time) {
    expireAt(time + random.nextLong(retryNanos));
  }

  /** Expires the timer immediately, because this node has no reason to wait for a leader. */
  public void expire(long now) {
    expireAt(now);
  }

  /** Schedules an election within a heartbeat interval, because the leader's process has ended. */
  public void onLeaderFailed(NodeId leader, long now) {
    failedLeader = Optional.of(leader);
    expireAt(Math.min(deadline, now + random.nextLong(retryNanos)));
  }

  /** Withdraws the report of a failed leader if this leader responds. Its vote then counts as usual. */
  public void onResponse(NodeId from) {
    if (failedLeader.equals(Optional.of(from))) {
      failedLeader = Optional.empty();
    }
  }

  /** Returns the leader that is known to have failed, if any. The vote of this leader counts as refused. */
  public Optional<NodeId> failedLeader() {
    return failedLeader;
  }

  private void expireAt(long time) {
    deadline = time;
    deadlineWithoutFlushes = OptionalLong.empty();
  }
}
