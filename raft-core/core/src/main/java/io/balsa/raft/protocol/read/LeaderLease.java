package io.balsa.raft.protocol.read;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;

/** The period in which a leader can answer reads without contacting other members (thesis §6.4.1). */
public final class LeaderLease {
  /*
   * By responding to a heartbeat, a follower promises the leader not to vote for any other node until an election
   * timeout E has passed since the heartbeat arrived (LeaderStickiness). No other node can therefore become the leader
   * until E has passed since the leader sent the heartbeats that a quorum confirmed:
   *
   *   leader    s ──────── lease: E (1 - d) / (1 + d) ────────┤
   *   follower      r ─────────────────── promise: E ───────────────────┤      r >= s
   *
   * Times of different clocks are never compared. If every clock runs between 1 - d and 1 + d times as fast as real
   * time, the promise lasts at least E / (1 + d) of real time, and the lease never lasts longer.
   *
   *  - A lease starts when the heartbeat is sent, not when the response arrives (trap R9).
   *  - A lease isn't valid before an entry of the term is committed (R6). LeaderRules checks this.
   *  - A membership change ends the current lease (R11).
   *  - After a TimeoutNow, the leader has no lease for the rest of the term, because the receiver may start an election
   *    at any time (V12, R11).
   */
  private record Sent(long sequence, long atNanos) {}

  /** The number of stored send times. Responses to older heartbeats would extend the lease only slightly. */
  private static final int SENT_MAX = 64;

  private static final double PPM = 1_000_000;

  /** The length of a lease; 0 if leases are disabled. */
  private final long lengthNanos;

  private final Deque<Sent> sent = new ArrayDeque<>(1);

  /** For each peer, the send time of the newest heartbeat that it has confirmed. */
  private final Map<NodeId, Long> confirmedAt = new TreeMap<>();

  private boolean isRevoked;

  public LeaderLease(long electionTimeoutNanos, int clockDriftPpm) {
    double drift = clockDriftPpm / PPM;
    this.lengthNanos =
        clockDriftPpm == 0 ? 0 : (long) (electionTimeoutNanos * (1 - drift) / (1 + drift));
  }

  /** Returns whether the leader can have a lease in this term. If so, each heartbeat needs its own sequence number. */
  public boolean isEnabled() {
    return lengthNanos > 0 && !isRevoked;
  }

  /**
   * Records the send time of the first heartbeats with this sequence number. Later heartbeats may repeat the number,
   * but the lease still starts at the recorded time.
   */
  public void onSent(long sequence, long now) {
    if (isEnabled()) {
      sent.addLast(new Sent(sequence, now));
      if (sent.size() > SENT_MAX) {
        sent.removeFirst();
      }
    }
  }

  public void onResponse(NodeId from, long sequence) {
    for (Sent heartbeat : sent) {
      if (heartbeat.sequence() == sequence) {
        confirmedAt.merge(from, heartbeat.atNanos(), Math::max);
      }
    }
  }

  public boolean isValid(NodeId self, JointQuorum quorum, long now) {
    if (!isEnabled()) {
      return false;
    }
    long quorumConfirmedAt =
        quorum.highestReached(
            voter -> voter.equals(self) ? now : confirmedAt.getOrDefault(voter, now - lengthNanos));
    return now - quorumConfirmedAt < lengthNanos;
  }

  /** Discards all confirmations after a membership change, because they refer to the previous quorum. */
  public void reset() {
    sent.clear();
    confirmedAt.clear();
  }

  /** Disables the lease for the rest of the term. */
  public void revoke() {
    isRevoked = true;
    reset();
  }
}
