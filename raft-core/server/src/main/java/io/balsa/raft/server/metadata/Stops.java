package io.balsa.raft.server.metadata;

import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Interprets the list of stopped replicas in a group's record (decision 99). Only a replica's own host reports a stop, so a
 * silent host never counts as stopped.
 */
public record Stops(GroupRecord group) {
  public List<String> hosts() {
    return group.getStopsList().stream().map(GroupRecord.Stop::getHost).sorted().toList();
  }

  public Optional<GroupRecord.Stop> on(String host) {
    return group.getStopsList().stream().filter(stop -> stop.getHost().equals(host)).findAny();
  }

  /** Returns whether this host's newly added replica has stopped before it has ever served. */
  public boolean isOnArrival(String host) {
    return group.getStopsCount() > 0 && on(host).filter(GroupRecord.Stop::getOnArrival).isPresent();
  }

  /** Returns whether so many replicas have stopped that the remaining ones are no majority. */
  public boolean hasFailed() {
    return leaveNoMajority(stop -> true);
  }

  /** Returns whether the group has lost its majority even without counting the replicas that stopped at their start. */
  public boolean hasFailedInService() {
    return leaveNoMajority(stop -> !stop.getAtStart());
  }

  /** Returns whether the group has failed at the starts of several hosts. A rolling upgrade would have halted at the first. */
  public boolean hasFailedAtSeveralStarts() {
    return hasFailed()
        && group.getStopsList().stream().filter(GroupRecord.Stop::getAtStart).count() > 1;
  }

  /**
   * Returns whether the selected stops leave the group without a majority. During a move, a newly added replica doesn't count,
   * because the former voters don't need it.
   */
  private boolean leaveNoMajority(Predicate<GroupRecord.Stop> counts) {
    return group.getStopsCount() > 0
        && 2
                * group.getStopsList().stream()
                    .filter(counts)
                    .filter(stop -> !stop.getOnArrival() || Metadata.isSettled(group))
                    .count()
            >= group.getPlacesCount();
  }

  /** Returns the group's record, in which only these hosts remain listed as having a stopped replica. */
  public GroupRecord retain(Predicate<String> hosts) {
    return group.getStopsCount() == 0
        ? group
        : group.toBuilder()
            .clearStops()
            .addAllStops(
                group.getStopsList().stream().filter(stop -> hosts.test(stop.getHost())).toList())
            .build();
  }
}
