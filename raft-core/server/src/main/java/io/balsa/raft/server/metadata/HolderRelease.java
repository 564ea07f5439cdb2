package io.balsa.raft.server.metadata;

import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The reasons to remove a host from the holders of a deleted group, which are the hosts that may still run a replica. A majority
 * of the holders is never enough: a recovery may have made any of them the only voter, and the metadata learns that only
 * afterwards (decision 77).
 */
public enum HolderRelease {
  /** The host has stopped its replica, and still has the data directory with which it may vote in the group. */
  CONFIRMED,
  /** The host was removed, or has a new directory. The cluster no longer waits for it, but the group's name stays taken. */
  UNCONFIRMED,
  /** The administrator has named the host as lost. This also frees a group's name that {@link #UNCONFIRMED} has left taken. */
  LOST;

  /** Stops waiting for these hosts to shut down their replicas of deleted groups. Returns the group records that change. */
  public List<GroupRecord> apply(Collection<GroupRecord> groups, Predicate<String> hosts) {
    List<GroupRecord> changed = new ArrayList<>();
    for (GroupRecord group : groups) {
      List<String> holders = new ArrayList<>(group.getHoldersList());
      boolean isChanged = group.getState() != State.LIVE && holders.removeIf(hosts);
      SortedSet<String> unconfirmed = new TreeSet<>(group.getUnconfirmedList());
      if (this == LOST) {
        isChanged |= unconfirmed.removeIf(hosts);
      } else if (this == UNCONFIRMED && isChanged) {
        group.getHoldersList().stream().filter(hosts).forEach(unconfirmed::add);
      }
      if (isChanged) {
        changed.add(
            group.toBuilder()
                .clearHolders()
                .addAllHolders(holders)
                .clearUnconfirmed()
                .addAllUnconfirmed(unconfirmed)
                .build());
      }
    }
    return changed;
  }
}
