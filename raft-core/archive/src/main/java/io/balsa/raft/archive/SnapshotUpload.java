package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads one captured state, part by part. Thread-safe. If the snapshot {@linkplain Snapshot#open has a stream},
 * {@link #release} closes it even while the store blocks, so that the state machine can be closed.
 */
final class SnapshotUpload {
  private static final Logger logger = LoggerFactory.getLogger(SnapshotUpload.class);

  private final UploadSession session;
  private @Nullable Snapshot snapshot;
  private @Nullable InputStream stream;
  private boolean isReleased;
  private Bytes checkpoint = Bytes.EMPTY;
  private long parts;
  private long sizeBytes;

  SnapshotUpload(UploadSession session) {
    this.session = session;
  }

  /** Runs on the apply thread. */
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
    // Two captures of one state can differ in their bytes, so their parts must not mix.
    long id = session.node.runtime().secureRandom().nextLong();
    String prefix = "%s-%x/".formatted(names.prefix(ObjectNames.PARTS, meta.index()), id);
    try (Snapshot source = open()) {
      PartOutput.split(
          source,
          session.config.objectBytes(),
          part -> {
            session.putVerified(prefix + parts++, part);
            sizeBytes += part.size();
          });
      session.requireLocation(); // A mount may have gone during the upload.
    } catch (IOException | RuntimeException e) {
      release();
      session.deleteBefore(prefix, prefix + Character.MAX_VALUE);
      throw e;
    }
    LogPoint last = Position.of(meta).point();
    Bytes manifest = ObjectCodec.encode(new ObjectCodec.Manifest(meta, prefix, parts, checkpoint));
    session.putVerified(session.nameOf(ObjectNames.SNAPSHOTS, 0, last, sizeBytes), manifest);
    logger.info("archive: uploaded a snapshot of {} with {} bytes", last, sizeBytes);
    return last;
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
