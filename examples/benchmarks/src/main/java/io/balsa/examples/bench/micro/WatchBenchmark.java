package io.balsa.examples.bench.micro;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.kv.watch.WatchHub;
import io.balsa.kv.watch.WatchSink;
import io.balsa.kv.watch.WatchStream;
import io.balsa.raft.runtime.ThreadRuntime;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** The cost of watches per put, with batches of 64 puts and a thousand watchers of one key each. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class WatchBenchmark {
  private static final int BATCH = 64;
  private static final int WATCHERS = 1_000;

  private final ThreadRuntime runtime = new ThreadRuntime();
  private final TemporaryState state = new TemporaryState();
  private final WatchHub hub =
      new WatchHub(
          state.machine().events(),
          WatchConfig.DEFAULT,
          revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
          runtime);
  private final Semaphore delivered = new Semaphore(0);

  @Setup
  public void open() {
    state.machine().addListener(hub);
    hub.start();
    WatchStream stream = hub.newStream(new Counting());
    stream.open();
    for (int watcher = 0; watcher < WATCHERS; watcher++) {
      stream.onRequest(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(TemporaryState.key(watcher)))
              .build());
    }
    delivered.acquireUninterruptibly(WATCHERS); // Each watcher confirms its creation.
  }

  /** Applies puts that each match one watcher. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public List<KvResult> applyWatched() {
    List<KvResult> results = state.put(0, BATCH);
    delivered.acquireUninterruptibly(BATCH);
    return results;
  }

  /** Applies puts that match no watcher. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public List<KvResult> applyUnwatched() {
    return state.put(WATCHERS, BATCH);
  }

  @TearDown
  public void close() {
    hub.close();
    state.close();
    runtime.close();
  }

  /** A stream client that only counts responses. */
  private final class Counting implements WatchSink {
    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void send(WatchResponse response) {
      delivered.release(response.getCreated() ? 1 : response.getEventsCount());
    }

    @Override
    public void pullRequest() {}

    @Override
    public void fail(KvError error) {
      throw new IllegalStateException(error.toString());
    }
  }
}
