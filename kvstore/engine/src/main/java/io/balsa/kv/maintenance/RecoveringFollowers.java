package io.balsa.kv.maintenance;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.Snapshot;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The followers that need the leader's log, from the first chunk of their snapshot until they have caught up. Not thread-safe. */
final class RecoveringFollowers {
  private final Set<NodeId> followers = new HashSet<>();
  private long previousCommitIndex;

  /** Takes a periodic sample of the node's status, and returns whether any follower is recovering. */
  boolean update(
      List<Snapshot.Transfer> transfers, Map<NodeId, Long> matchIndex, long commitIndex) {
    transfers.stream()
        .filter(transfer -> transfer.writtenBytes() > 0)
        .forEach(transfer -> followers.add(transfer.to()));
    followers.removeIf(
        follower -> matchIndex.getOrDefault(follower, Long.MAX_VALUE) >= previousCommitIndex);
    previousCommitIndex = commitIndex;
    return !followers.isEmpty();
  }

  /** Gives up on the followers, because the log that they need is about to be removed. */
  void clear() {
    followers.clear();
  }
}
