package io.balsa.kv.state.history;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.rows.HistoryPosition;
import java.util.function.Consumer;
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
   * Returns a view for threads that must not wait for the disk. Its reads throw a {@link
   * io.balsa.kv.state.store.DiskReadException} if they need a row that isn't in memory.
   */
  EventSource inMemory();

  /**
   * Reads a bounded batch of events in log order. The batch ends inside a revision only if that is the revision of
   * {@code from}. It may be empty. The caller continues at {@link HistoryBatch#next}.
   *
   * @param throughRevision the last revision to read; may be in the future
   * @param rowsMax the maximum number of events to visit, selected or not, which limits the duration
   * @param bytesMax the maximum {@link HistoryBatch#bytes}. Only a batch with a single event exceeds it
   * @throws HistoryCompactedException if {@code from} is older than the compacted revision
   */
  HistoryBatch read(
      HistoryPosition from, long throughRevision, EventFilter filter, int rowsMax, long bytesMax);

  /**
   * Passes the events of the existing revisions in an inclusive range to an action, with one small batch in memory at a
   * time. The action may block.
   *
   * @throws HistoryCompactedException if a compaction has overtaken the read
   */
  default void forEach(
      long fromRevision, long throughRevision, EventFilter filter, Consumer<Event> action) {
    long last = Math.min(throughRevision, currentRevision());
    HistoryPosition next = HistoryPosition.startOf(fromRevision);
    while (next.revision() <= last) {
      HistoryBatch batch = read(next, last, filter, Integer.MAX_VALUE, 256 << 10);
      batch.events().forEach(action);
      next = batch.next();
    }
  }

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
