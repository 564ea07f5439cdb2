package io.balsa.examples.bench.micro;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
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
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  private final SplittableRandom random = new SplittableRandom(1);
  private @Nullable Path dir;
  private @Nullable KvStateMachine state;
  private long index;

  @Setup
  public void open() {
    dir = Trees.temporary("balsa-micro-");
    state = KvStateMachine.open(dir, KvStateConfig.DEFAULT);
    for (int key = 0; key < KEYS; key += BATCH) {
      List<KvResult> results = apply(batch(key));
      if (results.isEmpty()) {
        throw new IllegalStateException("nothing was applied");
      }
    }
  }

  /** Applies puts in batches of 64, including decoding and results. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public List<KvResult> applyPuts() {
    return apply(batch(random.nextInt(KEYS - BATCH)));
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
    RangeRequest.Builder request = RangeRequest.newBuilder().setKey(key(from));
    if (count > 1) {
      request.setRangeEnd(key(from + count));
    }
    try (ReadView view = opened().view()) {
      return view.range(request.build());
    }
  }

  private List<KvResult> apply(List<Entry> entries) {
    return opened().applyAll(entries, entries.get(entries.size() - 1).id());
  }

  private KvStateMachine opened() {
    if (state == null) {
      throw new IllegalStateException("not open");
    }
    return state;
  }

  private List<Entry> batch(int from) {
    List<Entry> entries = new ArrayList<>(BATCH);
    for (int i = 0; i < BATCH; i++) {
      PutRequest put = PutRequest.newBuilder().setKey(key(from + i)).setValue(VALUE).build();
      entries.add(
          Entry.command(
              new EntryId(1, ++index), CommandCodec.encode(KvCommand.newBuilder().setPut(put))));
    }
    return entries;
  }

  private static ByteString key(int number) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
  }

  @TearDown
  public void close() {
    if (state != null && dir != null) {
      state.close();
      Trees.delete(dir);
    }
  }
}
