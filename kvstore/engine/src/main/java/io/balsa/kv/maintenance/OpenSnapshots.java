package io.balsa.kv.maintenance;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.StreamPump.Source;
import io.balsa.kv.model.DiskPlan;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.LimitException;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots that are being sent. Their number is limited, because each one keeps old database files on disk. If the
 * limit is reached, a new snapshot replaces one whose client has stalled, so that stalled clients can't prevent backups.
 * Thread-safe.
 */
final class OpenSnapshots {
  static final Duration STALLED_AFTER = Duration.ofMinutes(1);

  private final int openMax;
  private final LongSupplier nanoTime;
  private final LongSupplier removedBytes;
  private final Set<OpenSnapshot> open = new LinkedHashSet<>(); // Guarded by this.

  /**
   * @param nanoTime a monotonic clock
   * @param removedBytes the size of all history that was ever removed
   */
  OpenSnapshots(int openMax, LongSupplier nanoTime, LongSupplier removedBytes) {
    this.removedBytes = removedBytes;
    this.openMax = openMax;
    this.nanoTime = nanoTime;
  }

  /** @throws io.balsa.kv.api.KvException TOO_MANY_REQUESTS if the limit is reached and no client has stalled */
  Source<SnapshotResponse> open(Supplier<? extends Source<SnapshotResponse>> opener) {
    OpenSnapshot snapshot = new OpenSnapshot();
    synchronized (this) {
      if (open.size() == openMax) {
        open.removeIf(OpenSnapshot::endIfStalled);
      }
      if (open.size() == openMax) {
        throw new LimitException(Reason.TOO_MANY_ADMIN_CALLS);
      }
      open.add(snapshot);
    }
    try {
      snapshot.start(opener.get());
      return snapshot;
    } catch (RuntimeException | Error e) {
      remove(snapshot);
      throw e;
    }
  }

  /**
   * Ends each snapshot for which at least two of these conditions hold: its client has stalled, it keeps compacted history on
   * disk, the disk is under pressure.
   */
  synchronized void releaseSpace(boolean underPressure) {
    open.removeIf(snapshot -> snapshot.endToReleaseSpace(underPressure));
  }

  private synchronized void remove(OpenSnapshot snapshot) {
    open.remove(snapshot);
  }

  private final class OpenSnapshot implements Source<SnapshotResponse> {
    private final long removedBefore = removedBytes.getAsLong();

    // The following fields are guarded by `this`.
    /** Null before the snapshot is ready, and after it was closed. */
    private @Nullable Source<SnapshotResponse> source;

    private long lastMessageNanos;
    private String endReason = "the client read nothing for a minute";

    private synchronized void start(Source<SnapshotResponse> ready) {
      source = ready;
      lastMessageNanos = nanoTime.getAsLong();
    }

    @Override
    public synchronized @Nullable SnapshotResponse next() throws IOException {
      if (source == null) {
        throw new CallException(
            Code.ABORTED, "the snapshot was cancelled because " + endReason + "; start again");
      }
      lastMessageNanos = nanoTime.getAsLong();
      return source.next();
    }

    private boolean endToReleaseSpace(boolean underPressure) {
      boolean keepsHistory = removedBytes.getAsLong() - removedBefore > DiskPlan.NEGLIGIBLE_BYTES;
      return keepsHistory && underPressure
          ? endNow()
          : (keepsHistory || underPressure) && endIfStalled();
    }

    private synchronized boolean endNow() {
      if (source == null) {
        return false;
      }
      endReason = "it kept compacted history on a disk that is nearly full";
      closeSource();
      return true;
    }

    private synchronized boolean endIfStalled() {
      boolean isStalled =
          source != null && nanoTime.getAsLong() - lastMessageNanos >= STALLED_AFTER.toNanos();
      if (isStalled) {
        closeSource();
      }
      return isStalled;
    }

    @Override
    public void close() {
      // Not while holding this object's lock, because `open` takes the locks in the opposite order.
      remove(this);
      closeSource();
    }

    private synchronized void closeSource() {
      Source<SnapshotResponse> last = source;
      source = null;
      if (last != null) {
        last.close();
      }
    }
  }
}
