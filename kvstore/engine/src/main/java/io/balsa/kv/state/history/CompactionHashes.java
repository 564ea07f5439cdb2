package io.balsa.kv.state.history;

import java.util.Optional;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The checksums of the history before each of the last compactions. As in etcd, {@code HashKV} returns them for the
 * compacted revisions, so that the checksum of a revision doesn't change when it is compacted. They are lost when the
 * member stops. Thread-safe.
 *
 * <p>Each of these checksums requires a scan of the complete history, and few clusters use {@code HashKV}. Therefore, a
 * request for a checksum enables them only for the next ten compactions.
 */
final class CompactionHashes {
  private static final int HASHES_MAX = 10;

  private final ConcurrentNavigableMap<Long, HashKv> byRevision = new ConcurrentSkipListMap<>();

  /** The number of further compactions for which a checksum is computed. */
  private final AtomicInteger compactionsEnabled = new AtomicInteger();

  /** Returns whether the checksum before the compaction at this revision must be computed. */
  boolean isMissing(long revision) {
    return compactionsEnabled.get() > 0 && !byRevision.containsKey(revision);
  }

  void add(HashKv hash) {
    compactionsEnabled.decrementAndGet();
    byRevision.put(hash.hashRevision(), hash);
    if (byRevision.size() > HASHES_MAX) {
      byRevision.pollFirstEntry();
    }
  }

  /**
   * Returns the checksum for a request, and enables the checksums of the next compactions.
   *
   * <p>Revision 0 always means the current revision, so the result is empty. etcd differs: after a compaction at revision 0, it
   * returns the checksum of that compaction.
   */
  Optional<HashKv> request(long revision) {
    compactionsEnabled.set(HASHES_MAX);
    return revision == 0 ? Optional.empty() : Optional.ofNullable(byRevision.get(revision));
  }

  void clear() {
    byRevision.clear();
  }
}
