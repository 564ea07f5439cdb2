package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.Await;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The load of a small cluster: 50 puts and 200 linearizable ranges a second, evenly spaced, and 20 watches, each of a
 * twentieth of the keys. All calls are made on the connections' thread.
 */
public final class QuietLoad {
  private static final Duration INTERVAL = Duration.ofMillis(4);
  private static final int CALLS_PER_PUT = 5;
  private static final int WATCHES = 20;
  private static final int KEYS_PER_WATCH = 50;
  private static final int VALUE_BYTES = 256;
  private static final long WAIT_SECONDS_MAX = 60;

  private final Keys keys = new Keys(1, WATCHES * KEYS_PER_WATCH);
  private final ByteString value = Keys.value(VALUE_BYTES);
  private final Connections connections;
  private final Supplier<ManagedChannel> channels;
  private final int calls;
  private final Tally tally;

  /** The number of watch events that are still expected. Each key has exactly one watch, so each put causes one event. */
  private final AtomicInteger missingEvents;

  private int started;

  private QuietLoad(Connections connections, Duration duration) {
    this.connections = connections;
    this.channels = connections.roundRobin();
    this.calls = Math.toIntExact(Math.max(1, duration.dividedBy(INTERVAL)));
    this.tally = new Tally(calls);
    this.missingEvents = new AtomicInteger((calls + CALLS_PER_PUT - 1) / CALLS_PER_PUT);
  }

  /** Runs the load on members that have just started. The reported CPU time includes their start. */
  public static Row measure(Subject subject, Duration duration) {
    try (Connections connections = subject.connect(subject.size())) {
      QuietLoad load = new QuietLoad(connections, duration);
      Row row = Meter.during(subject::usage, load::run);
      subject.usage().ifPresent(usage -> row.with(Meter.costs(0, usage, load.calls)));
      return row.with(load.tally.row(duration.toMillis() / 1e3))
          .with("seconds", duration.toSeconds());
    }
  }

  /** Returns when all calls have ended and all events have arrived.   */
  private Tally run() {
    List<WatchStream> watches = IntStream.range(0, WATCHES).mapToObj(this::watch).toList();
    watches.forEach(WatchStream::awaitCreated);
    tally.measure();
    ScheduledFuture<?> timer =
        connections
            .thread()
            .scheduleAtFixedRate(this::call, 0, INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
    try {
      tally.awaitIdle(
          INTERVAL.multipliedBy(calls).toSeconds() + WAIT_SECONDS_MAX, TimeUnit.SECONDS);
      if (tally.errors() == 0) {
        Await.until(
            "all events have arrived",
            Duration.ofSeconds(WAIT_SECONDS_MAX),
            () -> missingEvents.get() <= 0);
      }
    } finally {
      tally.stop();
      timer.cancel(false);
      watches.forEach(WatchStream::close);
    }
    return tally;
  }

  private WatchStream watch(int number) {
    long first = (long) number * KEYS_PER_WATCH;
    var stream =
        new WatchStream(
            connections.of(number), events -> missingEvents.addAndGet(-events), tally::failed);
    stream.create(keys.span(first, first + KEYS_PER_WATCH).watch());
    return stream;
  }

  private void call() {
    if (started < calls) {
      Request<?> request =
          started++ % CALLS_PER_PUT == 0
              ? Request.put(keys.any(), value)
              : Request.range(keys.any(), false);
      ClosedLoop.call(channels.get(), request, tally, tally::clientEnded);
    }
  }
}
