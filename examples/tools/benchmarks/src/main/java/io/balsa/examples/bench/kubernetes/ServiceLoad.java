package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.AsyncCall;
import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Keys;
import io.balsa.examples.bench.kv.Meter;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * The steady calls of a control plane on one connection: 13 lease renewals, 2 pod updates and 5 reads in every 20, and a watch of
 * all changes. All calls are made on the connection's thread.
 */
public final class ServiceLoad {
  private static final int WORKERS = 64;
  private static final int KEYS_PER_WORKER = 41;
  private static final Duration FIRST_WINDOW = Duration.ofSeconds(10);

  private final LongFunction<ByteString> leases = Keys.differentValues(450);
  private final LongFunction<ByteString> pods = Keys.differentValues(5_000);
  private final Map<ByteString, Long> revisions = new HashMap<>();
  private final Subject subject;
  private final Connections connection;
  private final StoreCalls calls;
  private final int rate;
  private final long start = System.nanoTime();

  /** The results of the calls in the current measurement period. */
  private Tally tally = new Tally(1);

  private ServiceLoad(Subject subject, Connections connection, int rate) {
    this.subject = subject;
    this.connection = connection;
    this.calls = new StoreCalls(connection.roundRobin());
    this.rate = rate;
  }

  /**
   * Returns a row for the first ten seconds of the warm-up, and one for the time after it.
   *
   * @param rate calls a second; 0 for as many as possible
   */
  public static List<Row> measure(Subject subject, int rate, Duration warmUp, Duration measured) {
    try (Connections connection = subject.connect(1)) {
      ServiceLoad load = new ServiceLoad(subject, connection, rate);
      connection.thread().execute(load::begin);
      Duration first = measured.compareTo(FIRST_WINDOW) < 0 ? measured : FIRST_WINDOW;
      Row early = load.window(first).with("case", "first " + first.toSeconds() + " s");
      var _ = load.window(warmUp.minus(first));
      return List.of(
          early, load.window(measured).with("case", "after " + warmUp.toSeconds() + " s"));
    }
  }

  private Row window(Duration duration) {
    Row row =
        Meter.during(
            subject::usage,
            () -> {
              subject.cluster().runFor(duration);
              // Wait until at least one call has completed, or the costs per call would be
              // undefined.
              CompletableFuture.supplyAsync(() -> tally, connection.thread())
                  .join()
                  .passAtLeastOne(Duration.ZERO);
              return CompletableFuture.supplyAsync(this::nextWindow, connection.thread()).join();
            });
    if (row.figure("errors").orElse(0) > 0) {
      throw new HarnessException(subject.name() + ": a call or the watch has failed");
    }
    return row;
  }

  private Tally nextWindow() {
    Tally ended = tally;
    tally = new Tally(1);
    tally.measure();
    return ended;
  }

  private void begin() {
    tally.measure();
    var all =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("/registry/"))
            .setRangeEnd(ByteString.copyFromUtf8("/registry0"));
    AsyncCall.start(
        connection.of(0),
        WatchGrpc.getWatchMethod(),
        WatchRequest.newBuilder().setCreateRequest(all).build(),
        events -> {
          if (events.getCanceled()) {
            tally.failed("the watch was canceled");
          }
        },
        status -> tally.failed("the watch has ended: " + status));
    for (int worker = 0; worker < WORKERS; worker++) {
      schedule(worker, 0);
    }
  }

  /** Starts a worker's next call. At a fixed rate, its latency is measured from the time at which it was due. */
  private void schedule(int worker, long number) {
    if (rate == 0) {
      call(worker, number, System.nanoTime());
    } else {
      long due = start + (number * WORKERS + worker) * 1_000_000_000 / rate;
      var _ =
          connection
              .thread()
              .schedule(
                  () -> call(worker, number, due), due - System.nanoTime(), TimeUnit.NANOSECONDS);
    }
  }

  private void call(int worker, long number, long since) {
    long slot = (number * 7 + worker) % 20;
    String kind = slot < 13 ? "leases/" : "pods/";
    ByteString key =
        ByteString.copyFromUtf8("/registry/" + kind + worker + "-" + number % KEYS_PER_WORKER);
    StoreCalls.Reply next =
        (error, revision) -> {
          tally.ended(error, since);
          if (error.isEmpty()) {
            revisions.put(key, revision);
            schedule(worker, number + 1);
          }
        };
    if (slot >= 15) {
      calls.get(key, next);
    } else {
      ByteString value = (slot < 13 ? leases : pods).apply(number * WORKERS + worker);
      calls.put(key, value, revisions.getOrDefault(key, 0L), 0, next);
    }
  }
}
