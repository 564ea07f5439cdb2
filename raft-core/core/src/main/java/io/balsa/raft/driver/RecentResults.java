package io.balsa.raft.driver;

import io.balsa.raft.model.EntryId;
import java.lang.ref.SoftReference;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The results of up to {@link #SLOTS} recently applied entries. They are needed if this node applies its own proposal
 * before the leader's {@code ProposeAccepted} message arrives. Not thread-safe.
 *
 * <p>The size of a result is unknown, and most results belong to the proposals of other nodes. They are therefore softly
 * referenced, and evicted before the heap runs out.
 */
final class RecentResults<R> {
  static final int SLOTS = 8192;

  private final NavigableMap<Long, SoftReference<Applied<R>>> byIndex = new TreeMap<>();

  /** An applied entry. A command has either a result or, if the state machine has refused it, a {@code refusal}. */
  record Applied<R>(EntryId id, boolean isCommand, @Nullable R result, @Nullable String refusal) {}

  void add(Applied<R> applied) {
    byIndex.put(applied.id().index(), new SoftReference<>(applied));
    discardThrough(applied.id().index() - SLOTS);
  }

  /** Returns the result of the entry at this index, or null if it has been evicted. */
  @Nullable Applied<R> get(long index) {
    SoftReference<Applied<R>> kept = byIndex.get(index);
    return kept == null ? null : kept.get();
  }

  void discardThrough(long index) {
    while (!byIndex.isEmpty() && byIndex.firstKey() <= index) {
      byIndex.pollFirstEntry();
    }
  }

  void clear() {
    byIndex.clear();
  }
}
