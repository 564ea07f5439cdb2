package io.balsa.kv.request;

import java.util.concurrent.atomic.LongAdder;

/** Counts the proposals in progress and the failed proposals, for metrics. Thread-safe. */
public final class ProposalCounters {
  private final LongAdder pending = new LongAdder();
  private final LongAdder failed = new LongAdder();

  void onStart() {
    pending.increment();
  }

  void onCommitted() {
    pending.decrement();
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
