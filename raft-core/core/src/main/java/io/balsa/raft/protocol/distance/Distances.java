package io.balsa.raft.protocol.distance;

import io.balsa.raft.model.NodeId;

/** The round trips between hosts, as far as this host knows them. */
@FunctionalInterface
public interface Distances {
  /** Stands for a round trip that isn't known. It exceeds all others, and sums with it don't overflow. */
  long UNKNOWN = Long.MAX_VALUE / 4;

  Distances NONE = (one, other) -> UNKNOWN;

  /** Returns the round trip between two different hosts without any queueing, or {@link #UNKNOWN}. */
  long roundTripNanos(NodeId one, NodeId other);
}
