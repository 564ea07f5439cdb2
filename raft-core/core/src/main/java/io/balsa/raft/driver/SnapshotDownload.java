package io.balsa.raft.driver;

import io.balsa.raft.driver.GroupApplier.Captured;
import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Assembles one incoming snapshot from received and local chunks. Used only by the tasks of the receiver's queue. */
final class SnapshotDownload {
  private static final Logger log = LoggerFactory.getLogger(SnapshotDownload.class);

  private final GroupContext<?> context;
  private final SerialQueue queue;
  private final SnapshotMeta meta;
  private final LocalChunks local;
  private final CompletableFuture<Optional<Captured>> ownState = new CompletableFuture<>();
  private SnapshotStore.@Nullable Writer writer;
  private @Nullable BackgroundFlush flush;
  private boolean isClosed;

  SnapshotDownload(GroupContext<?> context, SerialQueue queue, SnapshotMeta meta) {
    this.context = context;
    this.queue = queue;
    this.meta = meta;
    this.local = new LocalChunks(context.host().config().snapshotChunkBytes());
  }

  /**
   * Lets the store unpack a snapshot of files. Must precede {@link #index}, because it deletes the useless part of the partial snapshot.
   * The snapshot of an in-memory state stays packed: it is the only durable copy, and each restore must verify it.
   */
  void prepare(InstallSnapshotRequest first) {
    if (context.stateMachine() instanceof DurableStateMachine) {
      writer =
          context.snapshots().receiveFiles(meta, first.chunk(), first.totalBytes()).orElse(null);
    }
  }

  /**
   * Indexes the partial snapshot and, if it can be captured within the timeout, this node's durable state. Then passes
   * the fingerprints to {@code onIndexed}, unless the download was closed.
   */
  void index(GroupApplier<?> applier, Duration timeout, Consumer<Bytes> onIndexed) {
    local.add(context.snapshots()::openPartial);
    if (context.stateMachine() instanceof DurableStateMachine && applier.appliedIndex() > 0) {
      local.add(this::openOwnState);
      var timer = context.host().timers().schedule(timeout, () -> onCaptured(null));
      var _ =
          applier
              .capture(false)
              .whenComplete((captured, failure) -> {
                timer.cancel();
                onCaptured(captured);
              });
    } else {
      onCaptured(null);
    }
    var _ = ownState.thenRun(() -> queue.add(() -> indexNext(onIndexed)));
  }

  /**
   * Receives the capture of this node's state, or null if there is none. Only the first call counts; a later capture is closed.
   * Called on any thread.
   */
  private void onCaptured(@Nullable Captured captured) {
    if (!ownState.complete(Optional.ofNullable(captured)) && captured != null) {
      captured.close();
    }
  }

  private Optional<InputStream> openOwnState() throws IOException {
    Optional<Captured> captured = ownState.getNow(Optional.empty());
    return captured.isPresent() ? captured.get().snapshot().open() : Optional.empty();
  }

  private void indexNext(Consumer<Bytes> onIndexed) {
    if (isClosed) {
      return;
    }
    try {
      if (local.indexNext()) {
        // Indexes the next chunk in a new task of the pool, so that a large state doesn't delay
        // other groups' log reads.
        context.executors().read(() -> queue.add(() -> indexNext(onIndexed)));
      } else {
        onIndexed.accept(local.fingerprints());
      }
    } catch (RuntimeException | Error e) {
      context.failStop().fail(context.name() + ": can't prepare to receive a snapshot", e);
    }
  }

  /** Writes a chunk, and commits the snapshot after the last one. Returns false if a reused chunk is unavailable. */
  boolean write(InstallSnapshotRequest request) {
    Optional<Bytes> chunk =
        request.reusedBytes() == 0
            ? Optional.of(request.chunk())
            : local.read(request.chunk(), request.reusedBytes());
    if (chunk.isEmpty()) {
      return false;
    }
    if (writer == null) {
      writer = context.snapshots().receive(meta);
    }
    Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_RECEIVED_CHUNK);
    writer.write(chunk.get());
    if (request.last()) {
      finishFlush();
      Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_COMMIT);
      context.snapshots().commit(writer, meta);
      Failpoints.at(RaftFailpoint.SNAPSHOT_AFTER_COMMIT);
    } else if (flush == null || flush.isDone()) {
      finishFlush();
      writer.nextFlush().ifPresent(this::startFlush);
    }
    return true;
  }

  private void startFlush(Runnable task) {
    flush = new BackgroundFlush(task);
    context.executors().snapshot(flush);
  }

  private void finishFlush() {
    BackgroundFlush last = flush;
    flush = null;
    if (last != null) {
      last.finish(context.host().runtime());
    }
  }

  /** Releases all resources. The written bytes remain as a partial snapshot, unless they were committed. */
  void close() {
    isClosed = true;
    cleanUp(context, local::close);
    onCaptured(null);
    ownState.getNow(Optional.empty()).ifPresent(Captured::close);
    if (writer != null) {
      cleanUp(context, this::finishFlush);
      cleanUp(context, writer::close);
    }
  }

  /** Closes or deletes stored data, and handles all failures. */
  static void cleanUp(GroupContext<?> context, Runnable step) {
    try {
      step.run();
    } catch (StorageException.Retryable e) {
      log.warn("{}: can't clean up a received snapshot: {}", context.name(), e.getMessage());
    } catch (RuntimeException | Error e) {
      context.onSnapshotStoreFailure("can't clean up a received snapshot", e);
    }
  }
}
