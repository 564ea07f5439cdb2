package io.balsa.raft.testkit.contract;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.testkit.invariant.LogImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A reference model of one group's log: a map from index to entry. The model keeps compacted entries, because a store
 * may lose a compaction in a crash. Not thread-safe.
 */
@Internal
public final class LogModel {
  private final TreeMap<Long, Entry> entries = new TreeMap<>();
  private final List<SnapshotMeta> bases = new ArrayList<>(List.of(SnapshotMeta.NONE));
  private HardState hardState = HardState.INITIAL;
  private long incarnation;

  /** Returns an independent copy. */
  public LogModel copy() {
    LogModel copy = new LogModel();
    copy.entries.putAll(entries);
    copy.bases.clear();
    copy.bases.addAll(bases);
    copy.hardState = hardState;
    copy.incarnation = incarnation;
    return copy;
  }

  public void persist(PersistBatch batch) {
    hardState = batch.hardState().orElse(hardState);
    batch.resetTo().ifPresent(this::reset);
    if (!batch.entries().isEmpty()) {
      entries.tailMap(batch.entries().get(0).index()).clear();
      batch.entries().forEach(entry -> entries.put(entry.index(), entry));
    }
  }

  public void compact(SnapshotMeta base) {
    bases.add(base);
  }

  /**
   * Returns the state that {@code open} should have restored. Call {@link #adopt} with the restored state before this
   * method.
   */
  public RestoredState expected() {
    return image().restored(incarnation);
  }

  private LogImage image() {
    LogImage image = new LogImage(base());
    image.writeHardState(hardState);
    entries
        .tailMap(base().index(), false)
        .values()
        .forEach(entry -> image.replaceFrom(List.of(entry)));
    return image;
  }

  /**
   * Adopts the parts of a restored state that the model can't predict: the last compaction that survived, and the
   * incarnation.
   *
   * @throws AssertionError if the log starts at an unknown base, or if the incarnation hasn't increased
   */
  public void adopt(RestoredState restored) {
    int kept = bases.indexOf(restored.base());
    if (kept < 0) {
      throw new AssertionError(
          "the log starts after the unknown base " + restored.base() + "; known bases: " + bases);
    }
    bases.subList(kept + 1, bases.size()).clear();
    if (restored.incarnation() <= incarnation) {
      throw new AssertionError(
          "incarnation " + restored.incarnation() + " isn't higher than " + incarnation);
    }
    incarnation = restored.incarnation();
  }

  /** Returns the expected result of {@code LogStore.read}. */
  public List<Entry> read(long fromIndex, long toIndex, long bytesMax) {
    List<Entry> restored = new ArrayList<>();
    if (fromIndex <= base().index()) {
      return restored;
    }
    long bytes = 0;
    for (long index = fromIndex; index < toIndex && entries.containsKey(index); index++) {
      Entry entry = entries.get(index);
      bytes += entry.sizeBytes();
      if (bytes > bytesMax && !restored.isEmpty()) {
        break;
      }
      restored.add(entry);
    }
    return restored;
  }

  public SnapshotMeta base() {
    return bases.get(bases.size() - 1);
  }

  public long lastIndex() {
    return entries.isEmpty() ? base().index() : Math.max(base().index(), entries.lastKey());
  }

  public HardState hardState() {
    return hardState;
  }

  /** Returns the term at an index between the base and the last entry, inclusive. */
  public long termAt(long index) {
    return index == base().index() ? base().last().term() : entry(index).term();
  }

  /** Returns the log's base after a compaction up to this index. */
  public SnapshotMeta baseAt(long index) {
    if (index == base().index()) {
      return base();
    }
    return new SnapshotMeta(
        entry(index).id(), image().membershipAt(index), entry(index).timeMillis());
  }

  private Entry entry(long index) {
    Map.Entry<Long, Entry> restored = entries.floorEntry(index);
    if (restored == null || restored.getKey() != index) {
      throw new AssertionError("the model has no entry at " + index);
    }
    return restored.getValue();
  }

  private void reset(SnapshotMeta base) {
    entries.clear();
    bases.clear();
    bases.add(base);
  }
}
