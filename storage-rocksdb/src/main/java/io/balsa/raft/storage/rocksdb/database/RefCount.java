package io.balsa.raft.storage.rocksdb.database;

import io.balsa.raft.invariant.Invariant;
import java.util.concurrent.atomic.AtomicInteger;

/** A thread-safe reference count that starts at one. The caller that releases the last reference frees the resource. */
public final class RefCount {
  private final AtomicInteger references = new AtomicInteger(1);

  /** Adds a reference. Returns false if the last reference was already released. */
  public boolean tryRetain() {
    int seen = references.get();
    while (seen > 0) {
      int current = references.compareAndExchange(seen, seen + 1);
      if (current == seen) {
        return true;
      }
      seen = current;
    }
    return false;
  }

  /** Removes a reference. Returns true if no reference remains; the caller must then free the resource. */
  public boolean release() {
    int remaining = references.decrementAndGet();
    Invariant.check(remaining >= 0, "released more often than retained");
    return remaining == 0;
  }
}
