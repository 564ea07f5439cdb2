package io.balsa.raft.server.metadata;

import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** What the stopped replicas in a group's record mean (decision 99). Only a replica's own host reports it, so silence never counts. */
public record Stops(GroupRecord group) {
  public List<String> hosts() {
    return group.getStopsList().stream().map(GroupRecord.Stop::getHost).sorted().toList();
  }

  public Optional<GroupRecord.Stop> on(String host) {
    return group.getStopsList().stream().filter(stop -> stop.getHost().equals(host)).findAny();
  }

  /** Returns whether the other replicas are no majority. */
  public boolean hasFailed() {
    return group.getStopsCount() > 0 && 2 * group.getStopsCount() >= group.getPlacesCount();
  }

  /** Returns whether the group has failed, and the starts of its replicas don't explain that. */
  public boolean hasFailedInService() {
    return hasFailed() && !group.getStopsList().stream().allMatch(GroupRecord.Stop::getAtStart);
  }

  /** Returns the record with only the stops of these hosts. */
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
