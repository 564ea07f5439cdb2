package io.balsa.kv.state.range;

import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.model.ValueOrder;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest.SortTarget;
import io.balsa.kv.state.mvcc.RangeSink;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;

/**
 * Selects the first keys of a range in a requested order. Never keeps more keys than the limit, so that the first key of
 * a large range needs little memory. Not thread-safe.
 */
final class SortedKeys {
  /** The heap size of a {@link Row} and of the references to it. */
  private static final int ROW_BYTES = 32;

  /** @param position the rank in the order of keys, which is cheaper to compare than the key */
  private record Row(KeyValue kv, long position) {}

  private final SortTarget target;
  private final boolean isDescending;
  private final long limit;
  private final ResultMemory memory;
  private final Comparator<Row> lastFirst = (a, b) -> compare(b, a);

  /** The rows until there are more than the limit. Sorting them once needs fewer comparisons than a heap. */
  private final List<Row> rows = new ArrayList<>();

  private final PriorityQueue<Row> heap = new PriorityQueue<>(lastFirst);
  private long added;

  SortedKeys(SortTarget target, boolean isDescending, long limit, ResultMemory memory) {
    this.target = target;
    this.isDescending = isDescending;
    this.limit = limit;
    this.memory = memory;
  }

  /** Adds a key, which must be greater than all earlier keys. */
  void add(KeyValue kv) {
    Row row = new Row(kv, added++);
    if (!hasMore()) {
      memory.reserve(bytesOf(kv));
      rows.add(row);
      return;
    }
    if (heap.isEmpty()) {
      heap.addAll(rows);
      rows.clear();
    }
    if (compare(row, heap.element()) < 0) {
      memory.release(bytesOf(heap.remove().kv));
      memory.reserve(bytesOf(kv));
      heap.add(row);
    }
  }

  /** Whether more keys were added than the limit. */
  boolean hasMore() {
    return added > limit;
  }

  /** Passes on the selected keys in order, and releases the memory of each. */
  void drain(Consumer<KeyValue> receiver) {
    rows.addAll(heap);
    heap.clear();
    rows.sort(lastFirst);
    while (!rows.isEmpty()) {
      KeyValue kv = rows.remove(rows.size() - 1).kv;
      memory.release(bytesOf(kv));
      receiver.accept(kv);
    }
  }

  private static long bytesOf(KeyValue kv) {
    return ROW_BYTES + RangeSink.KEY_OVERHEAD_BYTES + kv.getSerializedSize();
  }

  /** Breaks ties by ascending key, so that every member returns the same response. */
  private int compare(Row a, Row b) {
    int byKey = Long.compare(a.position, b.position);
    int byTarget =
        switch (target) {
          case KEY, UNRECOGNIZED -> byKey;
          case VERSION -> Long.compare(a.kv.getVersion(), b.kv.getVersion());
          case CREATE -> Long.compare(a.kv.getCreateRevision(), b.kv.getCreateRevision());
          case MOD -> Long.compare(a.kv.getModRevision(), b.kv.getModRevision());
          case VALUE -> ValueOrder.compare(a.kv.getValue(), b.kv.getValue());
        };
    if (byTarget == 0) {
      return byKey;
    }
    return isDescending ? -byTarget : byTarget;
  }
}
