package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches events to the watchers of a member.
 *
 * <p>All public methods are thread-safe. The hub's own lane processes events and requests, and only that lane
 * writes to streams. {@link #onApplied} runs on the apply thread and only adds the revisions to a bounded queue.
 *
 * <p>When the store is closed or the hub fails, every stream ends with a "server stopped" error. A failed hub can't be
 * restarted; {@link #stopped} reports the failure.
 */
public final class WatchHub implements ApplyListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WatchHub.class);

  /** The maximum number of history reads before the hub checks the live feed again. */
  private static final int HISTORY_READS_MAX = 64;

  /** The maximum time for history reads before the hub checks the live feed again. One read is always allowed. */
  private static final long HISTORY_NANOS_MAX = 5_000_000;

  /**
   * The number of threads that read the disk: one more than unsynced watchers can occupy, so that the live feed never waits for a
   * thread.
   */
  static final int DISK_THREADS = HistoryFeed.DISK_READS_MAX + 1;

  private final EventSource source;
  private final WatchConfig config;
  private final LongSupplier nanoClock;
  private final ClientMemory memory;
  private final HubInbox inbox;
  private final WatchDispatcher core;
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final Lane lane;

  /** Whether the next iteration sends progress notifications. Confined to the lane. */
  private boolean isProgressDue;

  /**
   * @param diskThreads runs the reads of the disk, {@link #DISK_THREADS} at a time
   * @param memory limits the memory of all watches and of the responses that clients haven't read yet
   */
  public WatchHub(
      EventSource source,
      WatchConfig config,
      LongFunction<ResponseHeader> headers,
      Lane lane,
      Executor diskThreads,
      LongSupplier nanoClock,
      ClientMemory memory) {
    this.memory = memory;
    this.source = source;
    this.config = config;
    this.nanoClock = nanoClock;
    this.inbox = new HubInbox(config.liveQueueBytesMax(), () -> lane.execute(this::step));
    ProgressReporter progress = new ProgressReporter(headers, lane, nanoClock, inbox::wake);
    this.core =
        new WatchDispatcher(
            source.inMemory(),
            new DiskReads(source, diskThreads, inbox),
            config,
            headers,
            progress);
    this.lane = lane;
  }

  /** Starts the periodic progress notifications. */
  public void start() {
    lane.repeat(config.progressInterval(), this::onProgressDue);
  }

  void onProgressDue() {
    isProgressDue = true;
    inbox.wake();
  }

  /** Creates a stream. The hub doesn't use the sink before {@link WatchStream#open} is called. */
  public WatchStream newStream(WatchSink sink) {
    return new WatchStream(this, sink, config.streamBufferBytesMax(), memory);
  }

  @Override
  public void onApplied(List<RevisionEvents> revisions, long revision) {
    inbox.applied(revisions, revision);
  }

  /** Wakes the hub, which cancels the forbidden watches even if no key changes. */
  @Override
  public void onAuthChanged() {
    inbox.wake();
  }

  @Override
  public void onRestored() {
    inbox.applied(List.of(), source.currentRevision());
  }

  /** Runs a request on the hub's lane. Returns false if the hub has stopped and has ended every stream. */
  boolean request(Consumer<WatchDispatcher> request) {
    return inbox.request(() -> request.accept(core));
  }

  private void step() {
    try {
      if (!stopped.isDone() && runOnce()) {
        inbox.wake();
      }
    } catch (NodeStoppedException e) {
      LOG.debug("watch hub stopped: the store is closed", e);
      stop(null);
    } catch (RuntimeException | Error e) {
      LOG.error("watch hub failed; ending all watches and stopping this member", e);
      stop(e);
    }
  }

  private void stop(@Nullable Throwable failure) {
    if (stopped.isDone()) {
      return;
    }
    try {
      lane.shutdown();
      endStreams();
    } finally {
      if (failure == null) {
        stopped.complete(null);
      } else {
        stopped.completeExceptionally(failure);
      }
    }
  }

  /** Ends all streams. An exception while ending one stream doesn't affect the others. */
  private void endStreams() {
    for (Runnable request : inbox.close()) {
      runCatching(request);
    }
    for (WatchStream stream : core.streams()) {
      runCatching(() -> core.fail(stream, KvError.SERVER_STOPPED));
    }
  }

  private static void runCatching(Runnable action) {
    try {
      action.run();
    } catch (RuntimeException | Error e) {
      LOG.warn(
          "failed to end a watch stream; the client may wait until the connection is closed", e);
    }
  }

  /** Returns the number of watchers on all streams. */
  public int watcherCount() {
    return core.watcherCount();
  }

  /** Returns the number of watchers that are behind, and read from the history. */
  public int unsyncedWatcherCount() {
    return core.history.watcherCount.get();
  }

  /** Completes when the hub has stopped. Completes exceptionally if the hub has failed. */
  public CompletableFuture<Void> stopped() {
    return stopped.copy();
  }

  /** Runs one iteration of the event loop. Returns whether more history is ready to be read. */
  boolean runOnce() {
    HubInbox.Work work = inbox.take();
    // Live events are dispatched before requests are processed. Unless the feed is behind, a
    // request therefore follows every revision that the client had seen before it sent the request.
    boolean isBehind = core.live.dispatch(work.revisions(), work.appliedRevision());
    inbox.setLiveEnabled(true);
    work.requests().forEach(Runnable::run);
    boolean busy = serveHistory() || isBehind;
    inbox.setLiveEnabled(core.live.hasWatchers());
    core.sendProgressResponses();
    if (isProgressDue) {
      isProgressDue = false;
      core.notifyProgress();
    }
    return busy;
  }

  private boolean serveHistory() {
    long startNanos = nanoClock.getAsLong();
    boolean busy = core.history.serveNext();
    for (int reads = 1; busy && reads < HISTORY_READS_MAX; reads++) {
      if (nanoClock.getAsLong() - startNanos >= HISTORY_NANOS_MAX) {
        return true;
      }
      busy = core.history.serveNext();
    }
    return busy;
  }

  /** Waits for the current iteration, and ends every stream with a "server stopped" error. Idempotent. */
  @Override
  public void close() {
    if (lane.tryExecute(() -> stop(null))) {
      lane.close();
    }
  }

  WatchDispatcher core() {
    return core;
  }
}
