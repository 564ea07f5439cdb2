package io.balsa.kv.admin;

import io.balsa.kv.call.CallObserver;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Rpc;

/** The timers of the operations that an operator watches. Thread-safe. */
public record CallTimers(CallTimer reads, CallTimer writes, CallTimer logFlushes)
    implements CallObserver {

  public CallTimers() {
    this(new CallTimer(), new CallTimer(), new CallTimer());
  }

  @Override
  public Events onStart(Rpc rpc, CallTransport transport) {
    if (rpc.has(Rpc.Trait.READ)) {
      return reads;
    }
    return rpc.has(Rpc.Trait.WRITE) ? writes : Events.IGNORED;
  }

  void sample() {
    reads.sample();
    writes.sample();
    logFlushes.sample();
  }
}
