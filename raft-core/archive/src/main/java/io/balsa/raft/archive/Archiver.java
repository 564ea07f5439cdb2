package io.balsa.raft.archive;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads a group's snapshots and committed entries while its node leads. Start one on each node. Thread-safe.
 *
 * <p>The archiver never delays the group or the compaction of its log. If the log has lost entries that the archive
 * lacks, the archive continues with a new snapshot; {@code RaftConfig.keepBytes} makes that rare.
 * Failures are logged, shown by {@link #status}, and retried.
 */
public final class Archiver implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(Archiver.class);
  private static final LogPoint NOTHING = new LogPoint(0, 0);
  private static final int UPLOADS_PER_HANDOVER = 5;

  final RaftNode<?> node;
  final Archive archive;
  final ArchiverConfig config;
  final Supplier<Bytes> checkpoint;
  final RaftRuntime.Lane lane;
  final RaftRuntime.Pool pool;

  private final Supplier<Optional<Timeline>> timeline;
  private final Consumer<NodeStatus> listener;

  // The monitor guards the following fields. It is never held during a call of the store.
  private final Map<String, String> errors = new TreeMap<>();
  private final NavigableMap<Long, CompletableFuture<Void>> flushes = new TreeMap<>();
  private @Nullable UploadSession session;
  private LogPoint restorable = NOTHING;
  private long sampledIndex;
  private long sampledNanos;
  private long handoverIndex = -1;
  private long handoverEndNanos;
  private long uploadedBytes;
  private long failures;
  private boolean isClosed;

  /**
   * The state of an archiver. Only the two counters outlast a leadership.
   *
   * @param isActive whether this node is responsible for the archive
   * @param restorable the latest moment that is known to be restorable; index 0 if there is none
   * @param lag how long a sampled entry has been applied without being restorable; zero if all are restorable
   * @param error a failure whose repetition hasn't succeeded yet
   */
  public record Status(
      boolean isActive,
      LogPoint restorable,
      Duration lag,
      long uploadedBytes,
      long failures,
      Optional<String> error) {}

  private Archiver(
      RaftNode<?> node,
      Archive archive,
      ArchiverConfig config,
      Supplier<Optional<Timeline>> timeline,
      Supplier<Bytes> checkpoint) {
    this.node = node;
    this.archive = archive;
    this.config = config;
    this.timeline = timeline;
    this.checkpoint = checkpoint;
    this.lane = node.runtime().lane("balsa-archive");
    this.pool = node.runtime().pool("balsa-archive-io", 6);
    this.listener = status -> lane.execute(this::supervise);
  }

  /**
   * Starts an archiver, which ends with the node at the latest.
   *
   * @param timeline is polled on any thread. Nothing is archived while it returns empty
   * @param checkpoint describes the current state in a few bytes, such as a hash. Called on the apply thread
   */
  public static Archiver start(
      RaftNode<?> node,
      Archive archive,
      ArchiverConfig config,
      Supplier<Optional<Timeline>> timeline,
      Supplier<Bytes> checkpoint) {
    Archiver archiver = new Archiver(node, archive, config, timeline, checkpoint);
    archiver.lane.repeat(config.uploadInterval().dividedBy(2), archiver::supervise);
    node.addListener(archiver.listener);
    var unused = node.stopped().whenComplete((result, failure) -> archiver.close());
    return archiver;
  }

  public synchronized Status status() {
    long lag = restorable.index() < sampledIndex ? node.runtime().nanoTime() - sampledNanos : 0;
    Optional<String> error = errors.values().stream().findFirst();
    return new Status(
        session != null, restorable, Duration.ofNanos(lag), uploadedBytes, failures, error);
  }

  /**
   * Uploads without delay. The future completes when the node's current state or a later one is restorable, so it
   * waits while the store is down. It fails with an {@link IllegalStateException} once this node neither leads nor
   * has entries of its leadership to upload, or is closed. Its continuations must not block.
   */
  public synchronized CompletableFuture<Void> flush() {
    var result =
        flushes.computeIfAbsent(node.status().appliedIndex(), index -> new CompletableFuture<>());
    supervise();
    return result.copy();
  }

  /** Stops without waiting for the store. To upload the last entries, first wait for {@link #flush} with a timeout. */
  @Override
  public synchronized void close() {
    isClosed = true;
    node.removeListener(listener);
    supervise();
    lane.shutdown();
    pool.shutdown();
  }

  private synchronized void supervise() {
    NodeStatus now = node.status();
    boolean isResponsible = !isClosed && isResponsible(now);
    Optional<Timeline> wanted = isResponsible ? timeline.get() : Optional.empty();
    if (session != null && !wanted.equals(Optional.of(session.timeline))) {
      session.stop();
      session = null;
      restorable = NOTHING;
      sampledIndex = 0;
      errors.clear();
    }
    if (session == null && wanted.isPresent()) {
      session = new UploadSession(this, wanted.get());
      lane.execute(new LogUploader(session)::start);
    }
    if (session != null && restorable.index() >= sampledIndex) {
      sampledIndex = now.appliedIndex();
      sampledNanos = node.runtime().nanoTime();
    }
    while (!flushes.isEmpty() && Math.max(1, flushes.firstKey()) <= restorable.index()) {
      flushes.pollFirstEntry().getValue().complete(null);
    }
    while (!flushes.isEmpty() && !isResponsible) {
      var failure = new IllegalStateException("only the leader's running archiver can be flushed");
      flushes.pollFirstEntry().getValue().completeExceptionally(failure);
    }
  }

  /** A former leader still uploads the entries that it has acknowledged, because its successor may stop, too. */
  private boolean isResponsible(NodeStatus now) {
    long nanos = node.runtime().nanoTime();
    if (now.isLeader() || now.leader().isEmpty()) {
      handoverIndex = -1;
      return now.isLeader() || session != null;
    } else if (handoverIndex < 0) {
      handoverIndex = now.commitIndex();
      handoverEndNanos = nanos + UPLOADS_PER_HANDOVER * config.uploadInterval().toNanos();
    }
    return session != null && restorable.index() < handoverIndex && nanos < handoverEndNanos;
  }

  synchronized boolean hasSuccessor() {
    return handoverIndex >= 0;
  }

  synchronized boolean isFlushRequested() {
    return !flushes.isEmpty() || hasSuccessor();
  }

  synchronized void onUploaded(int bytes) {
    uploadedBytes += bytes;
  }

  synchronized void onRestorable(UploadSession from, LogPoint point) {
    if (!from.isStopped()) {
      restorable = point;
      supervise();
    }
  }

  synchronized void onOutcome(String action, @Nullable Throwable failure) {
    if (failure != null) {
      failures++;
      String error =
          "can't "
              + action
              + ": "
              + (failure instanceof ArchiveException ? failure.getMessage() : failure);
      if (errors.put(action, error) == null) {
        logger.warn("archive: {}; retrying", error);
      }
    } else if (errors.remove(action) != null) {
      logger.info("archive: can {} again", action);
    }
  }
}
