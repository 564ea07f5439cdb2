package io.balsa.examples.chaos.history;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Records operations in order, and collects statistics for each phase. Thread-safe. */
public final class Recorder {
  private final long startNanos = System.nanoTime();

  // The following fields are guarded by the monitor of this object.
  private final List<Operation> operations = new ArrayList<>();
  private final Map<String, Tally> tallies = new LinkedHashMap<>();
  private String phase = "";
  private long order;
  private long phaseSince = startNanos;
  private long lastOkNanos = startNanos;
  private long gapSince = startNanos;

  /** The operations that complete in one phase. {@code gapNanos} is the longest time without a success. */
  public record Tally(long ok, long fail, long info, long nanos, long gapNanos, int times) {
    private static final Tally EMPTY = new Tally(0, 0, 0, 0, 0, 0);

    Tally plus(Completion.Type type) {
      return switch (type) {
        case OK -> new Tally(ok + 1, fail, info, nanos, gapNanos, times);
        case FAIL -> new Tally(ok, fail + 1, info, nanos, gapNanos, times);
        case INFO -> new Tally(ok, fail, info + 1, nanos, gapNanos, times);
      };
    }

    Tally withGap(long gap) {
      return new Tally(ok, fail, info, nanos, Math.max(gapNanos, gap), times);
    }

    Tally withDuration(long duration) {
      return new Tally(ok, fail, info, nanos + duration, gapNanos, times + 1);
    }

    public double okRate() {
      return nanos == 0 ? 0 : (double) ok * TimeUnit.SECONDS.toNanos(1) / nanos;
    }
  }

  /** Starts the phase, or resumes it if it was started before. */
  public synchronized void phase(String name) {
    long now = System.nanoTime();
    if (!phase.isEmpty()) {
      updateGap(now);
      tallies.put(phase, tally().withDuration(now - phaseSince));
    }
    phase = name;
    phaseSince = now;
    gapSince = now;
    tallies.putIfAbsent(name, Tally.EMPTY);
  }

  public synchronized String phase() {
    return phase;
  }

  /** Records an invocation. Must be called before the request is sent. */
  public synchronized Operation begin(
      int process, String f, @Nullable Object value, Object request) {
    Operation operation =
        new Operation(process, f, value, request, order++, System.nanoTime() - startNanos);
    operations.add(operation);
    return operation;
  }

  /** Records a completion. Must be called as soon as the outcome is known. */
  public synchronized void end(
      Operation operation,
      Completion.Type type,
      @Nullable Object value,
      @Nullable Object response,
      String error) {
    long now = System.nanoTime();
    operation.complete(new Completion(type, value, response, order++, now - startNanos, error));
    tallies.put(phase, tally().plus(type));
    if (type == Completion.Type.OK) {
      updateGap(now);
      lastOkNanos = now;
    }
  }

  /** Returns the nanoseconds since the recorder was created. */
  public long nanos() {
    return System.nanoTime() - startNanos;
  }

  public synchronized List<Operation> operations() {
    return List.copyOf(operations);
  }

  /** Returns the tallies by phase, in the order of each phase's first start. */
  public synchronized Map<String, Tally> tallies() {
    return new LinkedHashMap<>(tallies);
  }

  private void updateGap(long now) {
    tallies.put(phase, tally().withGap(now - Math.max(lastOkNanos, gapSince)));
  }

  private Tally tally() {
    return tallies.getOrDefault(phase, Tally.EMPTY);
  }
}
