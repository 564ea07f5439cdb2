package io.balsa.kv.state.history;

import io.balsa.kv.state.mvcc.RevisionEvents;
import java.util.List;

/**
 * A contiguous part of the history. Immutable and thread-safe.
 *
 * @param revisions the revisions with events in the requested key range, in ascending order. Each revision contains all
 *     of its events in that range
 * @param nextRevision the revision at which the next read must start; the current revision plus one if this batch
 *     reaches the end of the history
 */
public record HistoryBatch(List<RevisionEvents> revisions, long nextRevision) {
  public HistoryBatch {
    revisions = List.copyOf(revisions);
  }
}
