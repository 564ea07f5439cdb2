package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Row;
import org.jspecify.annotations.Nullable;

/**
 * A workload of unary calls. Each client has one call in flight.
 *
 * @param stored the keys that must exist before each round, or null
 */
record CallWorkload(
    String name, int clients, int valueBytes, @Nullable Keys stored, RequestSource requests)
    implements Workload {
  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    if (stored != null && !Filler.isFilled(connections, stored)) {
      Filler.fill(connections, stored, valueBytes);
    }
    Tally tally = new Tally(clients);
    ClosedLoop.start(connections, clients, requests, tally);
    return Meter.measure(subject, tally, span);
  }
}
