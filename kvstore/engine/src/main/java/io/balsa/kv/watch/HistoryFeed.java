package io.balsa.kv.watch;

import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.proto.Event;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.raft.failpoint.Failpoints;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves unsynced watchers from the history. The streams take turns of one bounded read. A stream serves its watchers in
 * turn, too, but stays with a watcher until the end of a revision. Confined to the hub's lane.
 */
final class HistoryFeed {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryFeed.class);

  /** As in etcd, a watcher that accepts fragments receives more revisions at once: this number of full fragments. */
  private static final int FRAGMENTS_MAX = 8;

  private final WatchDispatcher dispatcher;
  private final EventSource source;
  private final WatchConfig config;

  /** The streams that can read, in the order in which they are served. */
  private final Deque<WatchStream> queue = new ArrayDeque<>();

  /** The number of unsynced watchers on all streams. Any thread may read it. */
  final AtomicInteger watcherCount = new AtomicInteger();

  HistoryFeed(WatchDispatcher dispatcher, EventSource source, WatchConfig config) {
    this.dispatcher = dispatcher;
    this.source = source;
    this.config = config;
  }

  void schedule(WatchStream stream) {
    if (!stream.isScheduled && stream.canReadHistory()) {
      stream.isScheduled = true;
      queue.add(stream);
    }
  }

  void add(Watcher watcher) {
    watcherCount.incrementAndGet();
    watcher.stream.unsynced.add(watcher);
    schedule(watcher.stream);
  }

  void remove(Watcher watcher) {
    watcherCount.decrementAndGet();
    if (watcher == watcher.stream.firstUnsynced()) {
      watcher.stream.readMemory.release();
    }
    watcher.stream.unsynced.remove(watcher);
    watcher.nextSub = 0;
    watcher.largeRevision = null;
    schedule(watcher.stream);
  }

  /** Reads history for the next stream in turn. Returns whether more streams need history. */
  boolean serveNextStream() {
    WatchStream stream = queue.poll();
    if (stream == null) {
      return false;
    }
    Watcher first = stream.firstUnsynced();
    if (first != null) {
      serve(first);
    }
    stream.isScheduled = false;
    schedule(stream);
    return !queue.isEmpty();
  }

  private void serve(Watcher first) {
    Failpoints.at(KvFailpoint.WATCH_BEFORE_HISTORY);
    try {
      LargeRevision large = first.largeRevision;
      if (large == null) {
        serveBatch(first);
      } else {
        serveLarge(first, large);
      }
    } catch (HistoryCompactedException e) {
      dispatcher.cancelCompacted(first, e.compactedRevision(), "");
    }
  }

  private void serveBatch(Watcher watcher) {
    WatchStream stream = watcher.stream;
    ReadMemory reserved = stream.readMemory;
    HistoryPosition from = new HistoryPosition(watcher.nextRevision, watcher.nextSub);
    boolean isInside = from.isInsideRevision();
    long wanted =
        watcher.fragment && !isInside
            ? FRAGMENTS_MAX * config.fragmentBytes()
            : config.responseBytesMax();
    int copies = stream.memory().copies();
    if (!reserved.reserveUpTo(copies * wanted)) {
      return;
    }
    // etcd's client keeps the header of the first fragment, so no later revision may join it.
    long last = isInside ? from.revision() : Long.MAX_VALUE;
    HistoryBatch batch = read(watcher, from, last, Math.min(wanted, reserved.bytes() / copies));
    if (batch == null) {
      return;
    }
    boolean isPartial = batch.next().isInsideRevision();
    if (isPartial && !watcher.fragment) {
      reserved.release();
      watcher.largeRevision = new LargeRevision(from.revision());
      watcher.largeRevision.add(batch, stream.memory());
    } else if (!reserved.reserve(stream.memory().sizeOf(batch.events()))) {
      LOG.trace("a large event waits for memory, and is read again");
    } else if (isPartial) {
      dispatcher.deliver(watcher, dispatcher.header(from.revision()), batch.events(), false);
      watcher.nextSub = batch.next().sub();
      reserved.release();
    } else if (isInside) {
      finish(watcher, batch.events(), batch.next().revision());
    } else {
      finishSimilar(watcher, batch.events(), batch.next().revision());
    }
  }

  private void serveLarge(Watcher watcher, LargeRevision large) {
    ReadMemory reserved = watcher.stream.readMemory;
    if (large.exceeds(reserved.bytesMax())) {
      cancelTooLarge(watcher);
    } else if (large.isComplete()) {
      finishSimilar(watcher, large.events, watcher.nextRevision + 1);
    } else if (reserved.reserve(large.neededBytes())) {
      HistoryBatch batch =
          read(watcher, large.next(), watcher.nextRevision, config.responseBytesMax());
      if (batch != null) {
        large.add(batch, watcher.stream.memory());
      }
    }
  }

  /** Returns null if the watcher has lost its permission. */
  private @Nullable HistoryBatch read(
      Watcher watcher, HistoryPosition from, long throughRevision, long bytesMax) {
    HistoryBatch batch =
        source.read(from, throughRevision, watcher::select, config.historyRowsMax(), bytesMax);
    dispatcher.cancelForbidden();
    return watcher.mode == Watcher.Mode.ENDED ? null : batch;
  }

  /** Sends whole revisions to a watcher, and to the next ones of its stream that need the same events. */
  private void finishSimilar(Watcher first, List<Event> events, long nextRevision) {
    WatchStream stream = first.stream;
    long from = first.nextRevision;
    long bytes = 0;
    Watcher watcher = first;
    do {
      bytes += finish(watcher, events, nextRevision);
      watcher = stream.firstUnsynced();
    } while (watcher != null
        && watcher.nextRevision == from
        && watcher.hasSameReads(first)
        && bytes < config.streamBufferBytesMax()
        && (events.isEmpty() || stream.tryReserve(events)));
  }

  /** Sends the remaining events before a revision, and ends the watcher's turn. Returns their encoded size. */
  private long finish(Watcher watcher, List<Event> events, long nextRevision) {
    long bytes = dispatcher.deliver(watcher, dispatcher.header(nextRevision - 1), events, true);
    watcher.nextRevision = nextRevision;
    dispatcher.assignFeed(watcher);
    return bytes;
  }

  /** Reports the revision as compacted. Clients then list their keys again; after any other error, they would retry it. */
  private void cancelTooLarge(Watcher watcher) {
    String reason =
        "etcdserver: the events of revision "
            + watcher.nextRevision
            + " are too large for one response of this member; read the keys again, or watch with the option fragment";
    watcher.stream.memory().onTooLarge(reason);
    dispatcher.cancelCompacted(watcher, watcher.nextRevision + 1, reason);
  }
}
