package io.balsa.kv.request;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToIntFunction;

/**
 * A queue in which the items of each power of two in size get an equal share of the bytes, so that large items don't starve smaller
 * ones (start-time fair queueing). Items of similar size stay in order. Not thread-safe.
 */
final class FairQueue<T> {
  private final class Flow {
    final Set<T> items = new LinkedHashSet<>();

    /** The virtual time, in bytes, at which the first item is due. */
    long dueAt;
  }

  private final ToIntFunction<T> size;
  private final Map<Integer, Flow> flows = new TreeMap<>();
  private long virtualTime;
  private int count;

  FairQueue(ToIntFunction<T> size) {
    this.size = size;
  }

  boolean isEmpty() {
    return count == 0;
  }

  void add(T item) {
    Flow flow = flowOf(item);
    flow.dueAt = Math.max(flow.dueAt, virtualTime);
    flow.items.add(item);
    count++;
  }

  /** Returns whether the item was in the queue. */
  boolean remove(T item) {
    boolean isRemoved = flowOf(item).items.remove(item);
    count -= isRemoved ? 1 : 0;
    return isRemoved;
  }

  /** Removes the next item. The queue must not be empty. */
  T take() {
    Flow next =
        flows.values().stream()
            .filter(flow -> !flow.items.isEmpty())
            .min(Comparator.comparingLong(flow -> flow.dueAt))
            .orElseThrow();
    T item = next.items.iterator().next();
    remove(item);
    virtualTime = next.dueAt;
    next.dueAt += size.applyAsInt(item);
    return item;
  }

  private Flow flowOf(T item) {
    return flows.computeIfAbsent(Integer.highestOneBit(size.applyAsInt(item)), any -> new Flow());
  }
}
