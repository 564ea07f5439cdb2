package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Digests;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/** A digest of the application's rows. The apply thread captures them, and a background thread scans them once. Thread-safe. */
final class ContentDigest implements LongSupplier {
  private final Rows stored;

  /**
   * Whether the scan or {@link #cancel} has taken over the captured rows. Only the thread that sets this flag uses the rows and
   * the sum, and it closes the rows.
   */
  private final AtomicBoolean isTaken = new AtomicBoolean();

  private long sum;
  private volatile boolean isCancelled;
  private volatile OptionalLong value = OptionalLong.empty();

  /** Takes ownership of the caller's reference to the database. */
  ContentDigest(StateDatabase database) {
    stored = new Rows(database);
    stored.freeze(() -> {
      if (isCancelled) {
        throw new CancellationException();
      }
    });
  }

  /**
   * Adds the changes that aren't written to the database yet, because a comparison of replicas can begin within a batch. Call it
   * before the scan.
   */
  void include(Rows pending) {
    pending.forEachChangedKey(key -> {
      stored.get(key).ifPresent(row -> sum -= of(key, row));
      pending.get(key).ifPresent(row -> sum += of(key, row));
    });
  }

  private static long of(Bytes key, Bytes row) {
    return Digests.combine(Digests.of(key), Digests.of(row));
  }

  @Override
  public long getAsLong() {
    if (!isTaken.getAndSet(true)) {
      try (stored) {
        stored.moveToCurrentThread();
        stored.forEach(Bytes.EMPTY, (key, row) -> sum += of(key, row));
        value = OptionalLong.of(sum);
      }
    }
    return value.orElseThrow(CancellationException::new);
  }

  /** Returns the digest of all rows; empty until the background scan has finished. */
  OptionalLong value() {
    return value;
  }

  /** Ends an unfinished scan, and releases the captured rows. */
  void cancel() {
    isCancelled = true;
    if (!isTaken.getAndSet(true)) {
      stored.close();
    }
  }
}
