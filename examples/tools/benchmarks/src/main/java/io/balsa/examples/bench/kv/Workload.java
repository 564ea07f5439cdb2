package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Row;

/** A measured workload. */
public interface Workload {
  /** Returns the name for the command line and the table. */
  String name();

  /** Returns the number of clients or watchers. */
  int clients();

  /** Returns the size of the values; 0 if they have no common size. */
  default int valueBytes() {
    return 0;
  }

  /** Prepares the store if necessary, and measures one round. */
  Row run(Subject subject, Connections connections, Span span);
}
