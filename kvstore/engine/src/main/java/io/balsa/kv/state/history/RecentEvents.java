package io.balsa.kv.state.history;

import io.balsa.kv.state.rows.EventRow;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.Tables.Span;
import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.kv.state.store.StoreWrites;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The links of the latest events, so that a compaction needn't read the events with their values from the store.
 * Thread-safe: the apply thread adds events before it publishes them.
 */
public final class RecentEvents {
  private final long bytesMax;

  /** The full chunks by the position of their last link. */
  private final NavigableMap<HistoryPosition, EventLinkChunk> full = new TreeMap<>();

  private @Nullable EventLinkChunk newest;

  /** The size of all chunks. */
  private long bytes;

  /** The chunks contain all events after this position that cause a removal. */
  private HistoryPosition completeAfter = HistoryPosition.NONE;

  public RecentEvents(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Releases memory by forgetting events before this revision. */
  synchronized void discardBefore(long revision) {
    while (!full.isEmpty() && full.firstKey().revision() < revision) {
      discardOldestChunk();
    }
  }

  private void discardOldestChunk() {
    EventLinkChunk oldest = full.pollFirstEntry().getValue();
    completeAfter = oldest.last();
    bytes -= oldest.memoryBytes();
  }

  /** Forgets all events, because the store now ends at this revision. */
  public synchronized void restartAfter(long revision) {
    full.clear();
    newest = null;
    bytes = 0;
    completeAfter = new HistoryPosition(revision, Integer.MAX_VALUE);
  }

  /** Adds the events of a batch. */
  public synchronized void add(StoreWrites batch) {
    Span log = Tables.allLog();
    for (Map.Entry<byte[], byte[]> row :
        batch.between(log.fromKey(), log.toKey(), Direction.UP).entrySet()) {
      EventLink link =
          EventLink.of(Tables.logPosition(row.getKey()), EventRow.decode(row.getValue()));
      if (link.causesRemoval()) {
        add(link);
      }
    }
  }

  private void add(EventLink link) {
    if (newest != null && newest.hasRoomFor(link)) {
      newest.add(link);
      return;
    }
    if (newest != null) {
      full.put(newest.last(), newest);
    }
    newest = new EventLinkChunk(link);
    bytes += newest.memoryBytes();
    while (bytes > bytesMax && !full.isEmpty()) {
      discardOldestChunk();
    }
  }

  /**
   * Returns the events that cause a removal, from a position to the end of a revision, but at most {@code countMax}.
   * Returns nothing if events from this position on were discarded.
   */
  synchronized Optional<List<EventLink>> read(
      HistoryPosition from, long throughRevision, int countMax) {
    if (from.compareTo(completeAfter) <= 0) {
      return Optional.empty();
    }
    List<EventLink> links = new ArrayList<>();
    List<EventLinkChunk> chunks = new ArrayList<>(full.tailMap(from, true).values());
    if (newest != null) {
      chunks.add(newest);
    }
    for (EventLinkChunk chunk : chunks) {
      for (EventLink link : chunk.links()) {
        if (link.position().revision() > throughRevision || links.size() == countMax) {
          return Optional.of(links);
        }
        if (link.position().compareTo(from) >= 0) {
          links.add(link);
        }
      }
    }
    return Optional.of(links);
  }
}
