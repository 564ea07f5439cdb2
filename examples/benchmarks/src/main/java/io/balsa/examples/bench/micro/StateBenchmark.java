package io.balsa.examples.bench.micro;

import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.ReadView;
import java.util.List;
import java.util.SplittableRandom;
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

/** The cost of the key-value state on RocksDB with 100,000 keys of 256 bytes. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class StateBenchmark {
  private static final int BATCH = 64;
  private static final int KEYS = 100_000;
  private static final int MANY = 1_000;

  private final SplittableRandom random = new SplittableRandom(1);
  private final TemporaryState state = new TemporaryState();

  @Setup
  public void open() {
    for (int key = 0; key < KEYS; key += BATCH) {
      List<KvResult> results = state.put(key, BATCH);
      if (results.isEmpty()) {
        throw new IllegalStateException("nothing was applied");
      }
    }
  }

  /** Applies puts in batches of 64, including decoding and results. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public List<KvResult> applyPuts() {
    return state.put(random.nextInt(KEYS - BATCH), BATCH);
  }

  @Benchmark
  public RangeResponse rangeOne() {
    return range(random.nextInt(KEYS), 1);
  }

  /** Reads a thousand keys in one request. The reported cost is per key. */
  @Benchmark
  @OperationsPerInvocation(MANY)
  public RangeResponse rangeThousand() {
    return range(random.nextInt(KEYS - MANY), MANY);
  }

  private RangeResponse range(int from, int count) {
    RangeRequest.Builder request = RangeRequest.newBuilder().setKey(TemporaryState.key(from));
    if (count > 1) {
      request.setRangeEnd(TemporaryState.key(from + count));
    }
    try (ReadView view = state.machine().view()) {
      return view.range(request.build());
    }
  }

  @TearDown
  public void close() {
    state.close();
  }
}
