package io.balsa.examples.bench.raft.trial;

import java.util.Locale;

/**
 * One case of the benchmark.
 *
 * @param subscribers 0 if the case measures commands
 */
public record Load(int payloadBytes, int inFlight, int clients, int subscribers) {
  private static final int SUBSCRIBERS_PER_CLIENT = 10;

  public static Load commands(int payloadBytes, int inFlight, int clients) {
    return new Load(payloadBytes, inFlight, Math.min(clients, inFlight), 0);
  }

  /** Returns a load that measures the delivery of events. The first client writes, and the others subscribe. */
  public static Load events(int payloadBytes, int subscribers) {
    return new Load(
        payloadBytes, 1, 1 + Math.max(1, subscribers / SUBSCRIBERS_PER_CLIENT), subscribers);
  }

  public String title() {
    return subscribers > 0
        ? String.format(Locale.ROOT, "events to %,d subscribers", subscribers)
        : "%d in flight from %d client%s".formatted(inFlight, clients, clients == 1 ? "" : "s");
  }
}
