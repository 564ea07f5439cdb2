package io.balsa.kv.rpc;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** Counts the connections and calls that were rejected or closed because a client exceeded a limit. Thread-safe. */
public final class ClientRejections {

  /** The limit that a client has exceeded. */
  public enum Reason {
    TOO_MANY_CONNECTIONS,
    TOO_MANY_CALLS,
    TOO_MANY_LARGE_REQUESTS,
    SLOW_REQUEST,
    SLOW_RESPONSE,
    UNREAD_RESPONSES,
    RATE_LIMIT,
    PREFIX_QUOTA
  }

  private final Map<Reason, LongAdder> counts = new EnumMap<>(Reason.class);

  public ClientRejections() {
    for (Reason reason : Reason.values()) {
      counts.put(reason, new LongAdder());
    }
  }

  public void add(Reason reason) {
    Objects.requireNonNull(counts.get(reason)).increment();
  }

  public Map<Reason, Long> counts() {
    Map<Reason, Long> sums = new EnumMap<>(Reason.class);
    counts.forEach((reason, count) -> sums.put(reason, count.sum()));
    return sums;
  }
}
