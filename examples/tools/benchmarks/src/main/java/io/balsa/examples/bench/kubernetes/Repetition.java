package io.balsa.examples.bench.kubernetes;

import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Tally;
import java.util.function.Consumer;

/** A client that starts its next operation when the previous one has ended. Used only on the connections' thread. */
final class Repetition {
  private final Tally tally;
  private final Consumer<StoreCalls.Reply> preparation;
  private final Consumer<StoreCalls.Reply> operation;

  private Repetition(
      Tally tally, Consumer<StoreCalls.Reply> preparation, Consumer<StoreCalls.Reply> operation) {
    this.tally = tally;
    this.preparation = preparation;
    this.operation = operation;
  }

  /** Starts one client. A preparation, which isn't part of the latency, precedes each of its operations. */
  static void start(
      Connections connections,
      Tally tally,
      Consumer<StoreCalls.Reply> preparation,
      Consumer<StoreCalls.Reply> operation) {
    connections.thread().execute(new Repetition(tally, preparation, operation)::next);
  }

  /** Starts the clients. They stop with the tally. */
  static void start(
      Connections connections, int clients, Tally tally, Consumer<StoreCalls.Reply> operation) {
    for (int client = 0; client < clients; client++) {
      start(connections, tally, reply -> reply.ended("", 0), operation);
    }
  }

  private void next() {
    if (tally.isOver()) {
      tally.clientEnded();
      return;
    }
    preparation.accept(
        (error, value) -> {
          if (error.isEmpty()) {
            measure();
          } else {
            tally.failed(error);
            next();
          }
        });
  }

  private void measure() {
    long start = System.nanoTime();
    operation.accept(
        (error, value) -> {
          tally.ended(error, start);
          next();
        });
  }
}
