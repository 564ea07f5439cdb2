package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotParts;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads one captured state in parts. Thread-safe. If the snapshot {@linkplain Snapshot#open has a stream},
 * {@link #release} closes it even while the store blocks, so that the state machine can be closed.
 */
final class SnapshotUpload {
  private static final Logger logger = LoggerFactory.getLogger(SnapshotUpload.class);

  /**
   * The number of parts that are uploaded at the same time. Each takes two round trips, and is in memory about three times
   * meanwhile.
   */
  private static final int PARTS_IN_FLIGHT = 4;

  private final UploadSession session;
  private final Queue<CompletableFuture<Void>> inFlight = new ArrayDeque<>();
  private @Nullable Snapshot snapshot;
  private @Nullable InputStream stream;
  private boolean isReleased;
  private Bytes checkpoint = Bytes.EMPTY;
  private long parts;
  private long sizeBytes;

  SnapshotUpload(UploadSession session) {
    this.session = session;
  }

  /** Keeps the captured snapshot for the upload, or releases it if the upload was cancelled. Runs on the apply thread. */
  synchronized SnapshotMeta onCaptured(SnapshotMeta meta, Snapshot captured) {
    snapshot = captured;
    if (isReleased || session.isStopped()) {
      release();
    } else {
      checkpoint = session.archiver.checkpoint.get();
    }
    return meta;
  }

  LogPoint upload(SnapshotMeta meta) throws IOException {
    ObjectNames names = session.reader.names;
    // Each upload has a random id, because two captures of one state can differ in their bytes, and
    // their parts must not mix.
    long id = session.node.runtime().secureRandom().nextLong();
    String prefix = "%s-%x/".formatted(names.prefix(ObjectNames.PARTS, meta.index()), id);
    RaftRuntime.Pool pool = session.node.runtime().pool("balsa-archive-parts", PARTS_IN_FLIGHT);
    try (Snapshot source = open()) {
      SnapshotParts.split(
          source, session.config.objectBytes(), part -> startPart(prefix + parts++, part, pool));
      awaitParts(0);
      pool.shutdown();
      session.requireLocation(); // A mount may have gone during the upload.
    } catch (IOException | RuntimeException e) {
      release();
      pool.close(); // Waits, or a late part would outlive the deletion.
      session.deleteBefore(prefix, prefix + Character.MAX_VALUE);
      throw e;
    }
    LogPoint last = Position.of(meta).point();
    Bytes manifest = ObjectCodec.encode(new ObjectCodec.Manifest(meta, prefix, parts, checkpoint));
    session.putVerified(session.nameOf(ObjectNames.SNAPSHOTS, 0, last, sizeBytes), manifest);
    logger.info("archive: uploaded a snapshot of {} with {} bytes", last, sizeBytes);
    return last;
  }

  private void startPart(String name, Bytes part, RaftRuntime.Pool pool) throws IOException {
    Runnable put =
        () -> {
          try {
            session.putVerified(name, part);
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        };
    inFlight.add(CompletableFuture.runAsync(put, pool));
    sizeBytes += part.size();
    awaitParts(PARTS_IN_FLIGHT - 1);
  }

  /**
   * Waits until at most {@code remaining} parts are in flight. A failed part stays in the queue, so that it fails again if the
   * snapshot's code ignores the exception.
   */
  private void awaitParts(int remaining) throws IOException {
    try {
      while (inFlight.size() > remaining) {
        session.node.runtime().join(inFlight.element());
        var _ = inFlight.remove();
      }
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e;
    }
  }

  synchronized void release() {
    Snapshot captured = snapshot;
    InputStream opened = stream;
    try (captured;
        opened) {
      isReleased = true;
      snapshot = null;
      stream = null;
    } catch (IOException | RuntimeException e) {
      logger.warn("archive: can't release a snapshot", e);
    }
  }

  private synchronized Snapshot open() throws IOException {
    Snapshot captured = Objects.requireNonNull(snapshot, "the snapshot was released");
    stream = captured.open().orElse(null);
    if (stream == null) {
      snapshot = null; // can't be closed during writeTo
      return captured;
    }
    return sink -> {
      byte[] buffer = new byte[1 << 16];
      for (int count = read(buffer); count >= 0; count = read(buffer)) {
        sink.write(buffer, 0, count);
      }
    };
  }

  private synchronized int read(byte[] buffer) throws IOException {
    return Objects.requireNonNull(stream, "the snapshot was released").read(buffer);
  }
}
