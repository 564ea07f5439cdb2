package io.balsa.kv.server.config;

import io.balsa.kv.call.CallObserver;

/** Reports the calls of clients to a tracing system, until the member closes it. Thread-safe. */
public interface CallTracer {
  CallObserver observer();

  /** Sends the remaining spans, within a few seconds at most. */
  void close();
}
