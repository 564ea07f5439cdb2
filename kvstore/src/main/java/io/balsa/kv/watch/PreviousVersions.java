package io.balsa.kv.watch;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.HistoryPosition;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the previous versions that live events lack. Confined to the hub's thread.
 *
 * <p>One read at a time would limit the events per second to the inverse of the disk's latency. If the hub has a backlog,
 * this class therefore reads the next versions in parallel (decision 33).
 */
final class PreviousVersions implements AutoCloseable {
  /** Fewer reads aren't worth waking up other threads. */
  static final int BACKLOG_MIN = 32;

  private static final int READ_AHEAD_MAX = 256;

  /** No further read starts once the versions in memory have this size. */
  static final long READ_AHEAD_BYTES_MAX = 2 << 20;

  private static final int READERS_MAX = 8;

  /** Each reader may hold a large value, so a small queue of the hub allows fewer of them. */
  private static final long QUEUE_BYTES_PER_READER = 1 << 20;

  private final EventSource source;
  private final ThreadPoolExecutor readers;

  /** The versions that the hub will probably request, and that haven't been read yet, in the order of their events. */
  private final Set<HistoryPosition> expected = new LinkedHashSet<>();

  /** The versions that have been read ahead. The readers add to it only while the hub waits for them. */
  private final Map<HistoryPosition, KeyValue> ready = new ConcurrentHashMap<>();

  PreviousVersions(EventSource source, long queueBytes) {
    this(source, queueBytes, new DefaultThreadFactory("watch-read", true));
  }

  PreviousVersions(EventSource source, long queueBytes, ThreadFactory threads) {
    this.source = source;
    long affordable = queueBytes / QUEUE_BYTES_PER_READER;
    int count = (int) Math.max(1, Math.min(READERS_MAX, affordable));
    this.readers =
        new ThreadPoolExecutor(
            count, count, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
    readers.allowCoreThreadTimeOut(true);
  }

  /**
   * Announces the revisions that the hub dispatches next. Only a hint, which lasts until {@link #forget}.
   *
   * @param isRequested whether a watcher requests the previous version of an event
   */
  void expect(List<RevisionEvents> revisions, Predicate<Event> isRequested) {
    if (countOmitted(revisions) < BACKLOG_MIN) {
      return;
    }
    for (RevisionEvents revision : revisions) {
      for (int i = 0; i < revision.omittedPrevKvs().size(); i++) {
        HistoryPosition omitted = revision.omittedPrevKv(i);
        if (!omitted.isNone() && isRequested.test(revision.events().get(i))) {
          expected.add(omitted);
        }
      }
    }
  }

  private static int countOmitted(List<RevisionEvents> revisions) {
    int count = 0;
    for (RevisionEvents revision : revisions) {
      for (HistoryPosition omitted : revision.omittedPrevKvs()) {
        count += omitted.isNone() ? 0 : 1;
      }
    }
    return count;
  }

  /** Like {@link EventSource#readVersion}. */
  @Nullable KeyValue read(HistoryPosition position) {
    if (expected.contains(position)) {
      skipTo(position);
      if (expected.size() >= BACKLOG_MIN) {
        readAhead();
      }
    }
    KeyValue version = ready.remove(position);
    return version != null ? version : source.readVersion(position);
  }

  /** Drops the earlier versions. Some of them weren't requested, for example because their watcher has fallen behind. */
  private void skipTo(HistoryPosition position) {
    ready.clear();
    for (Iterator<HistoryPosition> next = expected.iterator(); !next.next().equals(position); ) {
      next.remove();
    }
  }

  private void readAhead() {
    List<HistoryPosition> window = expected.stream().limit(READ_AHEAD_MAX).toList();
    Queue<HistoryPosition> unread = new ConcurrentLinkedQueue<>(window);
    AtomicLong bytes = new AtomicLong();
    List<CompletableFuture<Void>> running = new ArrayList<>();
    try {
      for (int i = 0; i < readers.getCorePoolSize(); i++) {
        running.add(CompletableFuture.runAsync(() -> readAll(unread, bytes), readers));
      }
    } catch (OutOfMemoryError noThread) {
      // The process has reached its limit of threads. The hub reads the rest of the backlog itself.
      expected.clear();
    }
    // A failed read is repeated on the hub's thread, which then receives the exception itself.
    running.forEach(reader -> reader.exceptionally(failure -> null).join());
    window.subList(0, window.size() - unread.size()).forEach(expected::remove);
  }

  private void readAll(Queue<HistoryPosition> unread, AtomicLong bytes) {
    while (bytes.get() < READ_AHEAD_BYTES_MAX) {
      HistoryPosition position = unread.poll();
      if (position == null) {
        return;
      }
      KeyValue version = source.readVersion(position);
      if (version != null) {
        bytes.addAndGet(version.getSerializedSize());
        ready.put(position, version);
      }
    }
  }

  /** Frees the versions that were expected, but not requested. */
  void forget() {
    expected.clear();
    ready.clear();
  }

  @Override
  public void close() {
    readers.shutdown();
  }
}
