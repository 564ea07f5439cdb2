package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.Digests;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for a digest of all rows, which would take hours for a large state: equal writes lead to equal rows. Only a command's last
 * write to each key counts, and the order of the keys doesn't. Not thread-safe.
 */
final class WriteDigest {
  /** Limits the heap. The writes of a command with more keys aren't compared. */
  private static final int KEYS_MAX = 1 << 16;

  private static final long DELETED = -1;

  private Map<Bytes, Long> writes = new HashMap<>();
  private long value;

  WriteDigest(long stored) {
    value = stored;
  }

  /** @param row null for a deletion */
  void onWrite(Bytes key, @Nullable Bytes row) {
    if (writes.size() <= KEYS_MAX) {
      writes.put(key, Digests.combine(Digests.of(key), row == null ? DELETED : Digests.of(row)));
    }
  }

  void endCommand() {
    if (!writes.isEmpty() && writes.size() <= KEYS_MAX) {
      long sum = 0;
      for (long write : writes.values()) {
        sum += write;
      }
      value = Digests.combine(value, sum);
    }
    discardCommand();
  }

  void discardCommand() {
    writes = new HashMap<>();
  }

  /** Returns the digest of all ended commands. */
  long value() {
    return value;
  }
}
