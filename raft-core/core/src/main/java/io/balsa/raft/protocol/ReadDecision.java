package io.balsa.raft.protocol;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import java.util.Optional;

/** The outcome of a read. Every {@link Input.ReadBarrier} receives exactly one decision. */
public sealed interface ReadDecision {
  long readId();

  /** The read is linearizable once this node has applied all entries through {@code readIndex}. */
  record Granted(long readId, long readIndex) implements ReadDecision {}

  record Rejected(long readId, RejectReason reason, Optional<NodeId> leader)
      implements ReadDecision {}
}
