package io.balsa.examples.bench.raft.trial;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import jdk.jfr.Event;
import jdk.jfr.StackTrace;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingStream;

/** Counts this JVM's {@code FileChannel.force} calls with JFR, to show whether a library really flushes its log. */
final class ForceEvents implements AutoCloseable {
  private final RecordingStream events = new RecordingStream();
  private final List<Instant> seen = new ArrayList<>();
  private final Semaphore marks = new Semaphore(0);
  private final Semaphore deliveries = new Semaphore(0);

  /** How far JFR's clock is ahead of the system clock. The difference can be longer than a short round of the benchmark. */
  private volatile Duration skew = Duration.ZERO;

  ForceEvents() {
    events.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
    events.onEvent("jdk.FileForce", this::add);
    events.enable(Mark.class);
    events.onEvent(Mark.class.getName(), this::onMark);
    events.onFlush(deliveries::release);
    events.startAsync();
  }

  private void onMark(RecordedEvent mark) {
    skew = Duration.between(Instant.ofEpochMilli(mark.getLong("millis")), mark.getStartTime());
    marks.release();
  }

  private synchronized void add(RecordedEvent event) {
    seen.add(event.getStartTime());
  }

  /** Waits for all events. Discards the calls that started at a matching time, and returns their number. */
  long take(Predicate<Instant> matches) throws InterruptedException {
    new Mark().commit();
    marks.acquire();
    // Wait for two more deliveries. JFR collects events thread by thread, so the Mark event may
    // arrive one delivery before events that preceded it.
    deliveries.drainPermits();
    deliveries.acquire(2);
    synchronized (this) {
      int before = seen.size();
      seen.removeIf(time -> matches.test(time.minus(skew)));
      return before - seen.size();
    }
  }

  @Override
  public void close() {
    events.close();
  }

  /** A marker event that {@link #take} records and waits for, to know when JFR has delivered the earlier events. */
  @StackTrace(false)
  static final class Mark extends Event {
    long millis = System.currentTimeMillis();
  }
}
