package io.balsa.raft.protocol.read;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The reads that wait for a leader to confirm its leadership (thesis §6.4).
 *
 * <p>When a read arrives, the leader's commit index is a valid read index, provided that a quorum then confirms the
 * leadership. Reads that arrive at about the same time share a numbered round. A round is closed before its heartbeats
 * are sent, so that no later read can join it. The round is confirmed once a quorum of voters has responded to
 * heartbeats with the number of this round or a higher number. A response therefore never confirms a read that arrived
 * after the heartbeat was sent (traps R1, R2, R3, R5, R13).
 */
public final class ReadIndexRounds {
  /** A pending read of this node, or of the given follower. */
  public record PendingRead(Optional<NodeId> follower, long readId) {}

  /** Reads that are linearizable once the entries through {@code readIndex} have been applied. */
  public record Confirmed(long readIndex, List<PendingRead> reads) {}

  private record Round(long sequence, long readIndex, List<PendingRead> reads) {}

  /** The maximum number of unconfirmed rounds. More rounds would cost heartbeats without reducing latency. */
  private static final int ROUNDS_MAX = 2;

  /** Reads that belong to no round yet. */
  private List<PendingRead> waiting = new ArrayList<>();

  /** Closed rounds that aren't confirmed yet. Invariant: ascending by sequence. */
  private final Deque<Round> rounds = new ArrayDeque<>(1);

  /** The highest sequence number that each peer has confirmed. */
  private final Map<NodeId, Long> highestResponses = new TreeMap<>();

  /** The newest sequence number. Invariant: never decreases while this node is the leader. */
  private long sequence;

  public void add(PendingRead read) {
    waiting.add(read);
  }

  public boolean isEmpty() {
    return waiting.isEmpty() && rounds.isEmpty();
  }

  public long sequence() {
    return sequence;
  }

  /** Increments the sequence number, so that responses to the next heartbeats differ from responses to earlier ones. */
  public void nextSequence() {
    sequence++;
  }

  /** Returns whether a new round was closed. The caller must then send the heartbeats of this round. */
  public boolean closeRound(long commitIndex) {
    if (waiting.isEmpty() || rounds.size() >= ROUNDS_MAX) {
      return false;
    }
    nextSequence();
    rounds.addLast(new Round(sequence, commitIndex, waiting));
    waiting = new ArrayList<>();
    return true;
  }

  public void onResponse(NodeId from, long sequence) {
    highestResponses.merge(from, sequence, Math::max);
  }

  /**
   * Removes and returns the rounds that a quorum has confirmed. The leader itself counts as having confirmed every
   * round.
   */
  public List<Confirmed> takeConfirmed(NodeId self, JointQuorum quorum) {
    if (rounds.isEmpty()) {
      return List.of();
    }
    long confirmedSequence =
        quorum.highestReached(
            voter -> voter.equals(self) ? sequence : highestResponses.getOrDefault(voter, 0L));
    List<Confirmed> confirmed = new ArrayList<>();
    while (!rounds.isEmpty() && rounds.peekFirst().sequence() <= confirmedSequence) {
      Round round = rounds.removeFirst();
      confirmed.add(new Confirmed(round.readIndex(), round.reads()));
    }
    return confirmed;
  }

  public List<PendingRead> takeAll() {
    List<PendingRead> all = new ArrayList<>();
    rounds.forEach(round -> all.addAll(round.reads()));
    all.addAll(waiting);
    rounds.clear();
    waiting = new ArrayList<>();
    return all;
  }
}
