package io.balsa.kv.state;

import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.List;

/**
 * A listener for applied commands. The apply thread calls its methods in log order, after the batch of commands has
 * become visible to readers. {@link #onApplied} follows the notifications of single commands, once for each batch that changes keys. Implementations
 * must not block, because that would delay all further commands. If a listener throws an exception, the node stops.
 */
public interface ApplyListener {

  /**
   * Called when a batch has changed keys, or a promotion has skipped and compacted revisions.
   *
   * @param revisions the new revisions in ascending order. Revisions that are too large to keep in memory are missing;
   *     listeners must read them from the history
   * @param revision the current revision
   */
  default void onApplied(List<RevisionEvents> revisions, long revision) {}

  /** Called after a compaction. From then on, requests to read or watch revisions before {@code revision} fail. */
  default void onCompacted(long revision) {}

  /** @param replaces whether the lease is a new incarnation of an id that still exists, as in a standby cluster */
  default void onLeaseGranted(LeaseRecord lease, boolean replaces) {}

  /** Called when a lease is revoked or has expired. {@link #onApplied} reports the deletion of its keys. */
  default void onLeaseRevoked(long id) {}

  /** Called when users or roles have changed, or authentication was enabled or disabled. */
  default void onAuthChanged() {}

  /** Called when a token is issued or ended, and again if its log entry is replayed after a restart. */
  default void onTokenIssued(TokenIssue token) {}

  /** Called last, if a batch has set a rate limit or a quota. */
  default void onLimitsChanged() {}

  /** Called when a snapshot has replaced the state. Everything derived from the old state must be rebuilt. */
  default void onRestored() {}
}
