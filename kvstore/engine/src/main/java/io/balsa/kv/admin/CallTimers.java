package io.balsa.kv.admin;

import java.util.Map;
import java.util.Optional;

/** The timers of the operations that an operator watches. Thread-safe. */
public record CallTimers(CallTimer reads, CallTimer writes, CallTimer logFlushes) {
  private static final String KV = "etcdserverpb.KV/";

  public CallTimers() {
    this(new CallTimer(), new CallTimer(), new CallTimer());
  }

  /** Returns the timer for calls of a gRPC method; empty if they aren't measured. */
  public Optional<CallTimer> of(String method) {
    return Optional.ofNullable(
        Map.of(
                KV + "Range", reads,
                KV + "RangeStream", reads,
                KV + "Put", writes,
                KV + "DeleteRange", writes,
                KV + "Txn", writes)
            .get(method));
  }

  void sample() {
    reads.sample();
    writes.sample();
    logFlushes.sample();
  }
}
