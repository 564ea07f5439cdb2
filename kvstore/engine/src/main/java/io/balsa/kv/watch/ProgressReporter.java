package io.balsa.kv.watch;

import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * Answers progress requests, and for a short time afterwards sends <em>updates</em>: further progress responses when
 * the revision advances (docs/decisions/0051). Confined to the hub's lane.
 */
final class ProgressReporter {
  /** The id by which etcd's API addresses a progress notification to all watches of a stream. */
  private static final long ALL_WATCHES = -1;

  /** How long a request subscribes its stream to updates. A Kubernetes API server doesn't ask again in this time. */
  private static final long SUBSCRIPTION_NANOS = 100_000_000;

  // The fixed part of the pause after a batch of progress updates. With the part per update, it
  // limits all streams together to 1,000 updates a second.
  private static final long PAUSE_NANOS = 2_000_000;
  private static final long PAUSE_NANOS_PER_UPDATE = 1_000_000;

  private final LongFunction<ResponseHeader> headers;
  private final Lane lane;
  private final LongSupplier nanoClock;
  private final Runnable wakeHub;
  private final Set<WatchStream> unanswered = new LinkedHashSet<>();
  private final Set<WatchStream> subscribed = new LinkedHashSet<>();
  private long pauseEndNanos;
  private boolean isTimerSet;

  /** @param wakeHub causes another call of {@link #report} */
  ProgressReporter(
      LongFunction<ResponseHeader> headers, Lane lane, LongSupplier nanoClock, Runnable wakeHub) {
    this.headers = headers;
    this.lane = lane;
    this.nanoClock = nanoClock;
    this.wakeHub = wakeHub;
    this.pauseEndNanos = nanoClock.getAsLong();
  }

  void onRequest(WatchStream stream, long currentRevision) {
    stream.progressRevision = currentRevision;
    stream.progressRequestNanos = nanoClock.getAsLong();
    unanswered.add(stream);
    subscribed.add(stream);
  }

  void remove(WatchStream stream) {
    unanswered.remove(stream);
    subscribed.remove(stream);
  }

  /** Sends the responses that are due. All synced watchers must have received the events up to the position. */
  void report(long position) {
    if (!unanswered.isEmpty()) {
      unanswered.removeIf(stream -> isUnanswerable(stream) || tryAnswer(stream, position));
    }
    if (!subscribed.isEmpty() && !isTimerSet) {
      sendUpdates(position);
    }
  }

  /**
   * Returns whether a progress request gets no response: the stream has no watches, or one that starts in the future. A client
   * resumes its watches after the reported revision, which would move that start backwards.
   */
  private static boolean isUnanswerable(WatchStream stream) {
    for (Watcher watcher : stream.watchers.values()) {
      if (watcher.startRevision > stream.progressRevision + 1) {
        return true;
      }
    }
    return stream.watchers.isEmpty();
  }

  private boolean tryAnswer(WatchStream stream, long position) {
    boolean isDue = position >= stream.progressRevision && isAt(stream, position);
    if (isDue) {
      send(stream, position);
    }
    return isDue;
  }

  private void sendUpdates(long position) {
    long now = nanoClock.getAsLong();
    int updates = 0;
    for (Iterator<WatchStream> streams = subscribed.iterator(); streams.hasNext(); ) {
      WatchStream stream = streams.next();
      if (now - stream.progressRequestNanos > SUBSCRIPTION_NANOS) {
        streams.remove();
      } else if (needsUpdate(stream, position) && isAt(stream, position)) {
        if (pauseEndNanos - now > 0) {
          isTimerSet = true;
          lane.schedule(Duration.ofNanos(pauseEndNanos - now), this::onPauseEnd);
          return;
        }
        send(stream, position);
        updates++;
      }
    }
    if (updates > 0) {
      pauseEndNanos = now + PAUSE_NANOS + updates * PAUSE_NANOS_PER_UPDATE;
    }
  }

  private void onPauseEnd() {
    isTimerSet = false;
    wakeHub.run();
  }

  /** Returns whether the client is reading, and has a watcher that doesn't know yet that it has reached this revision. */
  private static boolean needsUpdate(WatchStream stream, long position) {
    if (position > stream.progressRevision && stream.outboxBytes() == 0) {
      for (Watcher watcher : stream.watchers.values()) {
        if (watcher.lastEventRevision < position) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isAt(WatchStream stream, long position) {
    if (!stream.unsynced.isEmpty()) {
      return false;
    }
    for (Watcher watcher : stream.watchers.values()) {
      if (watcher.nextRevision > position + 1) {
        // This watcher is ahead. If its client resumed it after the position, it would receive
        // events twice or too early.
        return false;
      }
    }
    return true;
  }

  private void send(WatchStream stream, long position) {
    stream.progressRevision = position;
    stream.send(
        WatchResponse.newBuilder()
            .setHeader(headers.apply(position))
            .setWatchId(ALL_WATCHES)
            .build());
  }
}
