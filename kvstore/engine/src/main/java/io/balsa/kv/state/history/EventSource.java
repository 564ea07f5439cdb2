package io.balsa.kv.state.history;

import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.rows.HistoryPosition;
import org.jspecify.annotations.Nullable;

/**
 * The store's event history, which serves watchers that have fallen behind. Any thread may read the history while
 * commands are applied. Each read sees only complete batches of commands.
 *
 * <p>All methods throw {@link io.balsa.raft.model.NodeStoppedException} after the state machine is closed.
 */
public interface EventSource {

  /** The newest revision that is visible to readers; 1 for an empty store. */
  long currentRevision();

  /** The oldest revision with readable history; -1 before the first compaction. */
  long compactedRevision();

  /** The newest users and roles. They are at least as new as all events that were read or reported before the call. */
  AuthState auth();

  /**
   * Reads events in log order. A revision is never split, so the first revision is returned completely even if it
   * exceeds the limits. A read also stops after it has skipped many events outside the range, and may then return no
   * revisions. The caller must continue from {@link HistoryBatch#nextRevision} until that value is higher than
   * {@link #currentRevision}.
   *
   * @param withPrev whether events contain {@code prev_kv}, which requires one additional read per event
   * @param bytesMax the size limit for keys, values and previous values; the batch ends with the revision that reaches
   *     it
   * @throws HistoryCompactedException if {@code fromRevision} is older than the compacted revision
   */
  HistoryBatch read(
      long fromRevision, KeyRange range, boolean withPrev, int revisionsMax, long bytesMax);

  /** Reads the version that the event at this position wrote. Returns null if a compaction has removed the version. */
  @Nullable KeyValue readVersion(HistoryPosition position);

  /**
   * Requests that the next event of this key contain its {@code prev_kv}, so that it needn't be read. Only a hint.
   *
   * @param written the version that an event has written
   * @param sub the index of its event within the revision
   */
  void keepValue(KeyValue written, int sub);
}
