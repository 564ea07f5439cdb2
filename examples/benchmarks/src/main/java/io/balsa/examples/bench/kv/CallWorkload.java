package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Row;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A workload of unary calls. Each client has one call in flight.
 * @param everyRound whether {@code prepare} runs before each round, instead of once per cluster
 */
record CallWorkload(
    String name,
    int clients,
    int valueBytes,
    boolean everyRound,
    Consumer<Connections> prepare,
    Supplier<RequestSource> source)
    implements Workload {

  @Override
  public void prepare(Subject subject, Connections connections) {
    if (!everyRound) {
      prepare.accept(connections);
    }
  }

  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    if (everyRound) {
      prepare.accept(connections);
    }
    Meter meter = new Meter(subject);
    Tally tally = new Tally(clients);
    RequestSource requests = synchronizedSource(source.get());
    if (clients == 1) {
      ClosedLoop.start(connections.roundRobin(), requests, tally);
    } else {
      for (int client = 0; client < clients; client++) {
        ClosedLoop.start(connections.of(client), requests, tally);
      }
    }
    Meter.Reading reading = meter.measure(tally, span);
    return reading.row(tally);
  }

  /** Returns a thread-safe source, because the starting thread and the I/O thread both take requests from it. */
  private static RequestSource synchronizedSource(RequestSource source) {
    return () -> {
      synchronized (source) {
        return source.next();
      }
    };
  }
}
