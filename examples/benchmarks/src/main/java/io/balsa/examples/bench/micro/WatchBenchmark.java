package io.balsa.examples.bench.micro;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.kv.watch.WatchConfig;
import io.balsa.kv.watch.WatchHub;
import io.balsa.kv.watch.WatchSink;
import io.balsa.kv.watch.WatchStream;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.runtime.ThreadRuntime;
import java.nio.file.Path;
import java.util.ArrayList;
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
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  private final ThreadRuntime runtime = new ThreadRuntime();
  private final Path dir = Trees.temporary("balsa-micro-");
  private final KvStateMachine state = KvStateMachine.open(dir, KvStateConfig.DEFAULT);
  private final WatchHub hub =
      new WatchHub(
          state.events(),
          WatchConfig.DEFAULT,
          revision -> ResponseHeader.newBuilder().setRevision(revision).build(),
          runtime);
  private final Semaphore delivered = new Semaphore(0);
  private long index;

  @Setup
  public void open() {
    state.addListener(hub);
    hub.start();
    WatchStream stream = hub.newStream(new Counting());
    stream.open();
    for (int watcher = 0; watcher < WATCHERS; watcher++) {
      stream.onRequest(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key(watcher)))
              .build());
    }
    delivered.acquireUninterruptibly(WATCHERS); // Each watcher confirms its creation.
  }

  /** Applies puts that each match one watcher. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public List<KvResult> applyWatched() {
    List<KvResult> results = apply(0);
    delivered.acquireUninterruptibly(BATCH);
    return results;
  }

  /** Applies puts that match no watcher. */
  @Benchmark
  @OperationsPerInvocation(BATCH)
  public List<KvResult> applyUnwatched() {
    return apply(WATCHERS);
  }

  private List<KvResult> apply(int fromKey) {
    List<Entry> entries = new ArrayList<>(BATCH);
    for (int i = 0; i < BATCH; i++) {
      PutRequest put = PutRequest.newBuilder().setKey(key(fromKey + i)).setValue(VALUE).build();
      entries.add(
          Entry.command(
              new EntryId(1, ++index), CommandCodec.encode(KvCommand.newBuilder().setPut(put))));
    }
    return state.applyAll(entries, entries.get(BATCH - 1).id());
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key-" + number);
  }

  @TearDown
  public void close() {
    hub.close();
    state.close();
    runtime.close();
    Trees.delete(dir);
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
