package io.balsa.examples.crash;

import io.balsa.examples.process.Await;
import io.balsa.examples.process.ExampleException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;

/** Records all writes and their outcomes. Each write has its own key and is never retried. Thread-safe. */
final class WriteLedger {

  /** The revision of a write with an unknown outcome. */
  private static final long UNKNOWN = 0;

  /** One write. The revision is 0 if the outcome is unknown. */
  record Write(String value, long revision) {
    boolean isAcknowledged() {
      return revision != UNKNOWN;
    }
  }

  /** Totals of a round or a run. */
  record Figures(long acknowledged, long unknown, Duration gapMax) {}

  private final Map<String, Write> writes = new ConcurrentHashMap<>();
  private final CountDownLatch violated = new CountDownLatch(1);
  private volatile String violation = "";

  // All guarded by this.
  private long acknowledged;
  private long lastAcknowledgedAt = System.nanoTime();
  private long gapNanosMax;
  private long roundGapNanosMax;

  /** Records a write. Must be called before the request is sent. */
  void begin(String key, String value) {
    if (writes.put(key, new Write(value, UNKNOWN)) != null) {
      throw new IllegalStateException(key + " is written twice");
    }
  }

  void acknowledge(String key, String value, long revision) {
    writes.put(key, new Write(value, revision));
    synchronized (this) {
      long now = System.nanoTime();
      roundGapNanosMax = Math.max(roundGapNanosMax, now - lastAcknowledgedAt);
      gapNanosMax = Math.max(gapNanosMax, roundGapNanosMax);
      lastAcknowledgedAt = now;
      acknowledged++;
    }
  }

  /** Restarts the gap measurement after a pause of the writers. */
  synchronized void restartGap() {
    lastAcknowledgedAt = System.nanoTime();
  }

  synchronized boolean hasAcknowledgedSince(long nanoTime) {
    return lastAcknowledgedAt - nanoTime > 0;
  }

  /** Ends the round. Returns the run's writes so far, and the round's longest time without an acknowledgement. */
  synchronized Figures endRound() {
    Figures figures = figures(roundGapNanosMax);
    roundGapNanosMax = 0;
    return figures;
  }

  synchronized Figures total() {
    return figures(gapNanosMax);
  }

  /** Returns the write with this key. */
  Optional<Write> write(String key) {
    return Optional.ofNullable(writes.get(key));
  }

  /** Returns all writes ordered by key. */
  Map<String, Write> writes() {
    return new TreeMap<>(writes);
  }

  /** Records a violation, unless an earlier one has been recorded. */
  synchronized void violate(String message) {
    if (violation.isEmpty()) {
      violation = message;
      violated.countDown();
    }
  }

  /** Lets the writers run for the given time. Throws as soon as a violation is reported. */
  void runLoad(Duration time) {
    if (Await.opens(violated, time)) {
      throw new ExampleException(violation);
    }
  }

  private Figures figures(long gapNanos) {
    return new Figures(acknowledged, writes.size() - acknowledged, Duration.ofNanos(gapNanos));
  }
}
