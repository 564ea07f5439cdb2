package io.balsa.kv.watch;

import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.proto.Event;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.history.HistoryCompactedException;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.store.DiskReadException;
import io.balsa.raft.failpoint.Failpoints;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves unsynced watchers from the history, one bounded read at a time. Confined to the hub's lane.
 *
 * <p>A read starts at the position of one watcher, and also serves the other watchers whose positions it passes. It waits for none
 * of them: a watcher without room or memory stays behind. Two kinds of reads alternate:
 *
 * <ul>
 *   <li>One starts at the oldest position. These reads collect the watchers on their way, so that all share one pass.
 *   <li>The other serves the streams in turn, so that no watcher waits for older ones. A stream serves its watchers in turn, too,
 *       but stays with a watcher until the end of a revision.
 * </ul>
 *
 * <p>A read that needs the disk is repeated on another thread. Meanwhile, its stream makes no other read, so its first watcher stays
 * where it is. The other watchers that share the read can advance meanwhile, and take from its result what they still need.
 */
final class HistoryFeed {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryFeed.class);

  /**
   * The size of one read for a watcher that accepts fragments, in full fragments. As in etcd, such a watcher receives more
   * revisions at once than others.
   */
  private static final int FRAGMENTS_MAX = 8;

  /** The maximum number of watchers that join a read. Limits its duration and its memory. */
  private static final int SHARERS_MAX = 1024;

  /** The number of full responses after which a read serves no further watcher, so that live events aren't delayed. */
  private static final int SHARED_RESPONSES_MAX = 16;

  /** The maximum number of concurrent reads of the disk, which the log's flushes share with them. */
  static final int DISK_READS_MAX = 4;

  private static final Comparator<Watcher> OLDEST_FIRST = Comparator.comparing(Watcher::position);

  private final WatchDispatcher dispatcher;
  private final EventSource source;
  private final DiskReads disk;
  private final WatchConfig config;

  /** The streams that can read, in the order in which they are served. */
  private final Deque<WatchStream> queue = new ArrayDeque<>();

  /** The positions at which the running reads of the disk have started. */
  private final Set<HistoryPosition> diskReads = new HashSet<>();

  /** The streams that try to read again when a running read of the disk ends. */
  private final Set<WatchStream> parked = new LinkedHashSet<>();

  private boolean isTurnOfOldest;

  /**
   * Whether the latest read of the disk started at the oldest position, instead of serving the next stream in turn. These two
   * kinds must also alternate if only one read at a time can start.
   */
  private boolean wasDiskTurnOfOldest;

  /** The number of unsynced watchers on all streams. Any thread may read it. */
  final AtomicInteger watcherCount = new AtomicInteger();

  HistoryFeed(WatchDispatcher dispatcher, EventSource source, DiskReads disk, WatchConfig config) {
    this.dispatcher = dispatcher;
    this.source = source;
    this.disk = disk;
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
      watcher.stream.preferred = null;
    }
    watcher.stream.unsynced.remove(watcher);
    watcher.nextSub = 0;
    watcher.largeRevision = null;
    if (watcher.stream.unsynced.isEmpty() && parked.remove(watcher.stream)) {
      watcher.stream.isWaitingForDisk = false;
    }
    schedule(watcher.stream);
  }

  /** Makes at most one read. Returns whether more streams need history. */
  boolean serveNext() {
    if (queue.isEmpty()) {
      return false;
    }
    isTurnOfOldest = !isTurnOfOldest;
    Optional<Watcher> oldest =
        isTurnOfOldest ? readyWatchers().min(OLDEST_FIRST) : Optional.empty();
    if (oldest.isPresent()) {
      oldest.get().stream.preferred = oldest.get();
      serve(oldest.get());
    } else {
      serveInTurn();
    }
    return !queue.isEmpty();
  }

  private void serveInTurn() {
    WatchStream stream = queue.element();
    Watcher first = stream.firstUnsynced();
    boolean canRead = stream.canReadHistory();
    stream.hasMissedTurn = first != null && !canRead && !stream.isWaitingForDisk;
    if (first != null && canRead) {
      serve(first);
    }
    queue.remove();
    stream.isScheduled = false;
    schedule(stream);
  }

  /**
   * Returns the watchers that can share a read. If there are more than {@link #SHARERS_MAX}, returns those that are next in the
   * queue.
   */
  private Stream<Watcher> readyWatchers() {
    return queue.stream()
        .filter(stream -> stream.canReadHistory() && stream.canShareRead())
        .flatMap(stream -> stream.unsynced.stream())
        .limit(SHARERS_MAX);
  }

  /** Returns the other watchers that a read for this one may reach, nearest first. */
  private List<Watcher> sharersOf(Watcher first) {
    return readyWatchers()
        .filter(other -> other != first && OLDEST_FIRST.compare(first, other) <= 0)
        .filter(other -> other.nextRevision - first.nextRevision < config.historyRowsMax())
        .sorted(OLDEST_FIRST)
        .toList();
  }

  private void serve(Watcher first) {
    Failpoints.at(KvFailpoint.WATCH_BEFORE_HISTORY);
    LargeRevision large = first.largeRevision;
    if (large == null) {
      serveBatch(first);
    } else {
      serveLarge(first, large);
    }
  }

  private void serveBatch(Watcher first) {
    List<Watcher> sharers = sharersOf(first);
    ReadMemory reserved = first.stream.readMemory;
    HistoryPosition from = first.position();
    long wanted = responseBytesMax(first);
    int copies = first.stream.memory().copies();
    boolean hasWaitedForMemory = reserved.bytes() > 0;
    if (!reserved.reserveUpTo(copies * wanted)) {
      return;
    }
    SharedRead shared = new SharedRead();
    shared.add(first);
    sharers.forEach(shared::add);
    // A read that continues a fragmented revision ends with that revision, because etcd's client
    // keeps the header of the first fragment.
    long last = from.isInsideRevision() ? from.revision() : Long.MAX_VALUE;
    long bytesMax = Math.min(wanted, reserved.bytes() / copies);
    read(
        first,
        from,
        history -> history.read(from, last, shared::select, config.historyRowsMax(), bytesMax),
        batch -> {
          shared.distribute(batch);
          if (first.mode != Watcher.Mode.ENDED) {
            sendToFirst(first, shared.eventsOf(first), batch.next());
          }
          sendToSharers(sharers, shared, batch.next());
        });
    // A stream that waits for another stream's disk read (a parked stream) keeps its memory only if
    // it had to wait for it and few streams are parked. Many parked streams would take the whole
    // budget.
    if (parked.contains(first.stream) && (!hasWaitedForMemory || parked.size() > DISK_READS_MAX)) {
      reserved.release(); // A stream with a reservation shares no reads.
    }
  }

  private long responseBytesMax(Watcher watcher) {
    return watcher.fragment && watcher.nextSub == 0
        ? FRAGMENTS_MAX * config.fragmentBytes()
        : config.responseBytesMax();
  }

  private void sendToFirst(Watcher watcher, List<Event> events, HistoryPosition next) {
    WatchStream stream = watcher.stream;
    ReadMemory reserved = stream.readMemory;
    if (next.isInsideRevision() && !watcher.fragment && !events.isEmpty()) {
      reserved.release();
      watcher.largeRevision = new LargeRevision(watcher.position());
      watcher.largeRevision.add(new HistoryBatch(events, next), stream.memory());
    } else if (!reserved.reserve(stream.memory().sizeOf(events))) {
      LOG.trace("a large event waits for memory, and is read again");
    } else if (next.isInsideRevision()) {
      dispatcher.deliver(watcher, dispatcher.header(next.revision()), events, false);
      watcher.nextSub = next.sub();
      reserved.release();
    } else {
      finish(watcher, events, next.revision());
    }
  }

  /** Advances the watchers that can take their events at once, in whole revisions. */
  private void sendToSharers(List<Watcher> sharers, SharedRead shared, HistoryPosition next) {
    long bytes = 0;
    for (Watcher watcher : sharers) {
      if (watcher.mode != Watcher.Mode.UNSYNCED
          || watcher.position().compareTo(next) >= 0
          || !watcher.stream.canShareRead()) {
        continue;
      }
      List<Event> events = shared.eventsOf(watcher);
      if (next.isInsideRevision()) {
        watcher.nextSub = events.isEmpty() ? next.sub() : watcher.nextSub;
      } else if (events.isEmpty() || tryReserve(watcher, events)) {
        finish(watcher, events, next.revision());
      }
      bytes += RevisionEvents.sizeOf(events);
      if (bytes / SHARED_RESPONSES_MAX >= config.responseBytesMax()) {
        return;
      }
    }
  }

  /**
   * Reserves memory for a watcher's events from a shared read. Returns false if they exceed the limits that a read for this
   * watcher alone would have.
   */
  private boolean tryReserve(Watcher watcher, List<Event> events) {
    WatchStream stream = watcher.stream;
    return (events.size() == 1 || RevisionEvents.sizeOf(events) <= responseBytesMax(watcher))
        && stream.readMemory.allows(stream.memory().sizeOf(events))
        && stream.tryReserve(events);
  }

  private void serveLarge(Watcher watcher, LargeRevision large) {
    ReadMemory reserved = watcher.stream.readMemory;
    if (large.exceeds(reserved.bytesMax())) {
      cancelTooLarge(watcher);
    } else if (large.isComplete()) {
      finishSimilar(watcher, large.events, watcher.nextRevision + 1);
    } else if (reserved.reserve(large.neededBytes())) {
      HistoryPosition from = large.next();
      long last = watcher.nextRevision;
      read(
          watcher,
          from,
          history ->
              history.read(
                  from, last, watcher::select, config.historyRowsMax(), config.responseBytesMax()),
          batch -> {
            if (watcher.mode != Watcher.Mode.ENDED) {
              large.add(batch, watcher.stream.memory());
            }
          });
    }
  }

  /**
   * Reads a batch of history and passes it to the action: now if it is in memory, and later if it is on disk. The action never
   * runs if the stream must first wait for another read of the disk ({@link #parked}).
   */
  private void read(
      Watcher first,
      HistoryPosition from,
      Function<EventSource, HistoryBatch> read,
      Consumer<HistoryBatch> action) {
    try {
      receive(first, () -> read.apply(source), action);
    } catch (DiskReadException e) {
      first.stream.isWaitingForDisk = true;
      if (diskReads.size() == DISK_READS_MAX || !diskReads.add(from)) {
        parked.add(first.stream);
        return;
      }
      wasDiskTurnOfOldest = isTurnOfOldest;
      first.stream.readMemory.onReadStarted();
      disk.start(
          read,
          outcome -> {
            onDiskReadEnded(first.stream, from);
            receive(first, outcome, action);
          });
    }
  }

  private void onDiskReadEnded(WatchStream reader, HistoryPosition from) {
    diskReads.remove(from);
    reader.readMemory.onReadEnded();
    isTurnOfOldest = wasDiskTurnOfOldest;
    parked.add(reader);
    for (WatchStream stream : parked) {
      stream.isWaitingForDisk = false;
      schedule(stream);
    }
    parked.clear();
  }

  /**
   * Passes the result of a read to the action, after cancelling the watchers that have lost their permission. If the history was
   * compacted, cancels {@code first} instead.
   */
  private void receive(Watcher first, Supplier<HistoryBatch> read, Consumer<HistoryBatch> action) {
    try {
      HistoryBatch batch = read.get();
      dispatcher.cancelForbidden();
      action.accept(batch);
    } catch (HistoryCompactedException e) {
      if (first.mode != Watcher.Mode.ENDED) {
        dispatcher.cancelCompacted(first, e.compactedRevision(), "");
      }
    }
  }

  /** Sends a large revision to a watcher, and to the next ones of its stream that need the same events. */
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
        && watcher.interest().equals(first.interest())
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

  /**
   * Cancels a watcher whose next revision is too large for one response. Reports the revision as compacted, so that the client
   * lists its keys again; after any other error, it would retry the same revision.
   */
  private void cancelTooLarge(Watcher watcher) {
    String reason =
        "etcdserver: the events of revision "
            + watcher.nextRevision
            + " are too large for one response of this member; read the keys again, or watch with the option fragment";
    watcher.stream.memory().onTooLarge(reason);
    dispatcher.cancelCompacted(watcher, watcher.nextRevision + 1, reason);
  }
}
