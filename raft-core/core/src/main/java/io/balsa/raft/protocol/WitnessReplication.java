package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.RoleState.LeaderState;
import io.balsa.raft.protocol.replication.Progress;
import java.util.Arrays;
import java.util.Map;

/** Decides how far a leader replicates its log to witnesses. Used only by groups with witnesses. */
final class WitnessReplication {
  /*
   * A witness refuses its vote to any node whose log lacks an entry that the witness has acknowledged. If a witness were
   * ahead of the data members, the failure of the leader could therefore leave the group without a leader. For example,
   * if n1 has sent an entry to the witness n3 but not yet to n2, then n2 can't replace n1.
   *
   * The leader therefore sends a witness only entries that are durable on its own disk and on all data voters that keep
   * up. As long as all data voters keep up, they form a majority, and commit entries without the witness. If a data voter
   * falls behind, the leader no longer waits for it, and the witness takes its place.
   *
   * A leader that is no longer a voter can't lead again after it has stepped down. The witness must therefore never be
   * ahead of all data voters, even if none of them keeps up.
   */

  /** A data voter keeps up if it has stored all entries that existed this number of heartbeats ago. */
  private static final int HEARTBEATS = 3;

  private final CoreState state;

  /** The last index of the log at the latest heartbeats of {@link #term}, oldest first; 0 before the first heartbeats. */
  private final long[] lastIndexes = new long[HEARTBEATS];

  private long term;

  WitnessReplication(CoreState state) {
    this.state = state;
  }

  /** Records the log's last index, to tell later which voters keep up. Called once per heartbeat interval. */
  void onHeartbeatDue() {
    if (state.membership().witnesses().isEmpty()) {
      return;
    }
    if (term != state.term()) {
      term = state.term();
      Arrays.fill(lastIndexes, 0);
    }
    System.arraycopy(lastIndexes, 1, lastIndexes, 0, HEARTBEATS - 1);
    lastIndexes[HEARTBEATS - 1] = state.log.lastIndex();
  }

  /** Returns the index of the last entry that the leader may send to a voting witness. */
  long lastIndex(LeaderState leader) {
    long expected = term == state.term() ? lastIndexes[0] : 0;
    long lastIndex = state.writes.persistedIndex();
    long mostComplete = state.isVoter() ? lastIndex : 0;
    for (Map.Entry<NodeId, Progress> follower : leader.progress.entrySet()) {
      if (isDataVoter(follower.getKey())) {
        long matchIndex = follower.getValue().matchIndex();
        mostComplete = Math.max(mostComplete, matchIndex);
        if (matchIndex >= expected) {
          lastIndex = Math.min(lastIndex, matchIndex);
        }
      }
    }
    return Math.max(Math.min(lastIndex, mostComplete), state.positions.commitIndex());
  }

  private boolean isDataVoter(NodeId node) {
    return state.membership().isVoter(node) && !state.membership().isWitness(node);
  }
}
