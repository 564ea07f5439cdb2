package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import java.util.List;

/** Receives the events that the state machine within a {@link SessionStateMachine} publishes. Called on the apply thread. */
public interface EventSink {
  /** An event of the log entry at {@code index}. */
  record Published(long index, Bytes key, Bytes value) {}

  /** Reports that the state includes all entries through this one. The events are those since the last call, in order. */
  void onApplied(EntryId through, List<Published> events);

  /** Reports that the state was loaded from a snapshot or from disk. The events of the skipped entries are unknown. */
  void onLoaded(EntryId through);

  /** Reports the finalized version of the following commands. */
  void onVersion(int finalized);
}
