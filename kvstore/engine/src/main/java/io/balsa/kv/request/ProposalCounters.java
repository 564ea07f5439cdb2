package io.balsa.kv.request;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;

/** Counts the proposals in progress and the failed proposals, for metrics. Thread-safe. */
public final class ProposalCounters {
  private final LongAdder pending = new LongAdder();
  private final LongAdder failed = new LongAdder();

  private volatile LongConsumer latencyListener = nanos -> {};

  /** Passes the latency of each further committed proposal, in nanoseconds, to a listener, which must not block. */
  public void onLatency(LongConsumer listener) {
    latencyListener = listener;
  }

  void onStart() {
    pending.increment();
  }

  void onCommitted(long nanos) {
    pending.decrement();
    latencyListener.accept(nanos);
  }

  void onFailed() {
    pending.decrement();
    failed.increment();
  }

  public long pending() {
    return pending.sum();
  }

  public long failed() {
    return failed.sum();
  }
}
