package io.balsa.kv.request;

import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the applied writes to {@link PrefixTraffic}. Revisions that are too large for memory are read from the history
 * in the background, as far as no compaction removes them first.
 */
public final class PrefixWriteCounter implements ApplyListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PrefixWriteCounter.class);
  private static final int STEP_BYTES = 64 << 10;

  private final PrefixTraffic traffic;
  private final EventSource history;
  private final Lane reader;

  /** The last revision that is counted or being read. Confined to the apply thread. */
  private long revision;

  /** Must be added to the state before it applies entries. */
  public PrefixWriteCounter(RaftRuntime runtime, EventSource history, PrefixTraffic traffic) {
    this.traffic = traffic;
    this.history = history;
    this.reader = runtime.lane("kv-prefix-writes");
    this.revision = history.currentRevision();
  }

  @Override
  public void onApplied(List<RevisionEvents> revisions, long newRevision) {
    for (RevisionEvents events : revisions) {
      readLater(HistoryPosition.startOf(revision + 1), events.revision() - 1);
      events.events().forEach(traffic::onWrite);
      revision = events.revision();
    }
    readLater(HistoryPosition.startOf(revision + 1), newRevision);
    revision = newRevision;
  }

  @Override
  public void onRestored() {
    revision = history.currentRevision();
  }

  private void readLater(HistoryPosition from, long through) {
    if (from.revision() <= through) {
      var unused = reader.tryExecute(() -> read(from, through));
    }
  }

  private void read(HistoryPosition from, long through) {
    try {
      HistoryBatch batch =
          history.read(from, through, EventFilter.ALL, Integer.MAX_VALUE, STEP_BYTES);
      batch.events().forEach(traffic::onWrite);
      readLater(batch.next(), through);
    } catch (HistoryCompactedException | NodeStoppedException | StorageException e) {
      LOG.info(
          "the metrics of key prefixes omit writes of revisions {} to {}: {}",
          from.revision(),
          through,
          e.getMessage());
    }
  }

  /** Ends the background reads without waiting for them. Idempotent. */
  @Override
  public void close() {
    reader.shutdown();
  }
}
