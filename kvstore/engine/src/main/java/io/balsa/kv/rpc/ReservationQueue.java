package io.balsa.kv.rpc;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * A queue that serves about equally many bytes of each owner, and the elements of one owner in their order (fair queueing
 * by virtual finish times). Unlike {@link FairQueue}, it knows each size in advance, so a small element overtakes the
 * large ones of a crowd. Not thread-safe.
 */
public final class ReservationQueue<T> {
  private final Map<Object, Flow> flows = new HashMap<>();
  private final NavigableSet<Flow> order =
      new TreeSet<>(
          Comparator.<Flow>comparingLong(flow -> flow.finish)
              .thenComparingLong(flow -> flow.sequence));

  /** The bytes that each owner would have got if all were served at the same time. */
  private long virtualTime;

  private long sequence;
  private int size;

  /** The elements of one owner, with their sizes. Only the first has a finish time, so withdrawn ones cost nothing. */
  private final class Flow {
    final Map<T, Long> elements = new LinkedHashMap<>(2);
    final Object owner;
    long finish;
    long sequence;

    Flow(Object owner) {
      this.owner = owner;
    }

    Map.Entry<T, Long> first() {
      return elements.entrySet().iterator().next();
    }
  }

  /** Adds an element. One that is already queued keeps its place. */
  public void add(Object owner, T element, long bytes) {
    Flow flow = flows.computeIfAbsent(owner, Flow::new);
    if (flow.elements.put(element, bytes) != null) {
      return;
    }
    size++;
    if (flow.elements.size() == 1) {
      schedule(flow);
    }
  }

  /** Returns the next element of a queue that isn't empty. */
  public T first() {
    return order.first().first().getKey();
  }

  /** Removes the next element, and counts it as served. */
  public void removeFirst() {
    Flow flow = order.first();
    virtualTime += 1 + flow.first().getValue() / flows.size();
    remove(flow.owner, first());
  }

  /** Withdraws an element, and returns whether it was queued. */
  public boolean remove(Object owner, T element) {
    Flow flow = flows.get(owner);
    if (flow == null || !flow.elements.containsKey(element)) {
      return false;
    }
    boolean isFirst = flow.first().getKey().equals(element);
    flow.elements.remove(element);
    if (--size == 0) {
      virtualTime = 0;
    }
    if (isFirst) {
      order.remove(flow);
      if (flow.elements.isEmpty()) {
        flows.remove(owner);
      } else {
        schedule(flow);
      }
    }
    return true;
  }

  private void schedule(Flow flow) {
    flow.finish = virtualTime + flow.first().getValue();
    flow.sequence = sequence++;
    order.add(flow);
  }

  public boolean isEmpty() {
    return size == 0;
  }

  int size() {
    return size;
  }

  int owners() {
    return flows.size();
  }

  boolean hasOwner(Object owner) {
    return flows.containsKey(owner);
  }
}
