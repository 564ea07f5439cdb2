package io.balsa.kv.simulator.memory;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Gives the members almost the smallest heap, writes large values, and asks one member at a time for more than it can
 * hold. The clients read late or never, and some break the rules of gRPC. Each call that isn't cancelled must end.
 */
public final class GreedyWorkload implements Workload {
  private static final String PREFIX = "greedy/";
  private static final KeySpan KEYS = KeySpan.ofPrefix(PREFIX);
  private static final ByteString VALUE = ByteString.copyFromUtf8(".".repeat(24 << 10));
  private static final String HEADER = ".".repeat(100 << 10);

  /** The number of large puts, which together exceed the cache of log entries. */
  private static final int PUTS = 30;

  private static final int BURSTS = 12;

  private static final String BULK = "bulk/";

  /** The maximum number of keys that one request deletes. Their values together exceed the smallest memory budget for responses. */
  private static final int BULK_KEYS_MAX = 12;

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimClient writer;
  private final List<SimCall> calls = new ArrayList<>();
  private int puts;
  private int bursts;

  public GreedyWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.writer = run.cluster().clients().create("hoarder");
  }

  @Override
  public List<String> flags() {
    return List.of("--balsa-memory=15600KiB", "--max-request-bytes=32768");
  }

  @Override
  public void start() {
    write();
    fillAndDelete(BULK_KEYS_MAX >> random.nextInt(2));
    run.every(400 * MILLI, this::burst);
  }

  private void write() {
    if (run.isStopping() || puts == PUTS) {
      return;
    }
    writer.<PutResponse>call(
        Rpc.PUT,
        put(puts % 5, VALUE),
        Duration.ofSeconds(2),
        reply -> {
          if (reply.isOk() && ++puts % 5 == 0) {
            long revision = reply.response().getHeader().getRevision() - 3;
            writer.call(
                Rpc.COMPACT,
                CompactionRequest.newBuilder().setRevision(revision).build(),
                Duration.ofSeconds(2),
                done -> {});
          }
          run.after(random.nextLong(reply.isOk() && puts < 5 ? MILLI : 200 * MILLI), this::write);
        });
  }

  /** Creates a large revision with a small request, while clients watch the previous values. */
  private void fillAndDelete(int keys) {
    if (run.isStopping()) {
      return;
    }
    if (keys > 0) {
      writer.call(
          Rpc.PUT,
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(BULK + keys))
              .setValue(VALUE)
              .build(),
          Duration.ofSeconds(2),
          reply ->
              run.after(
                  reply.isOk() ? MILLI : 200 * MILLI,
                  () -> fillAndDelete(reply.isOk() ? keys - 1 : keys)));
      return;
    }
    KeySpan bulk = KeySpan.ofPrefix(BULK);
    for (int i = 0; i < 6; i++) {
      watch(writer, bulk.watch().setPrevKv(true).setFragment(random.nextBoolean()), 2);
    }
    writer.call(Rpc.DELETE_RANGE, bulk.delete().build(), Duration.ofSeconds(2), reply -> {});
  }

  private static PutRequest put(int key, ByteString value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(PREFIX + key))
        .setValue(value)
        .build();
  }

  private void burst() {
    if (run.isStopping() || puts < 5 || bursts++ >= BURSTS) {
      return;
    }
    SimClient client = run.cluster().clients().create("greedy-" + random.nextInt(3));
    int kind = random.nextInt(9);
    for (int i = random.nextInt(4, 12); i > 0; i--) {
      RangeRequest range = KEYS.range().setSerializable(random.nextBoolean()).build();
      switch (kind) {
        case 0 -> open(client, Rpc.RANGE_STREAM, range, 1);
        case 1 ->
            open(
                client,
                Rpc.TXN,
                TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put(9, ByteString.EMPTY)))
                    .addSuccess(RequestOp.newBuilder().setRequestRange(range))
                    .build(),
                1);
        case 2 ->
            watch(
                client,
                KEYS.watch()
                    .setStartRevision(run.cluster().history().revision() - 3)
                    .setPrevKv(true),
                1);
        case 3 -> watch(client, WatchCreateRequest.newBuilder().setKey(VALUE), 6);
        case 4 -> open(client.header("baggage", HEADER), Rpc.RANGE, range, 1);
        case 5 -> open(client, Rpc.STATUS, StatusRequest.getDefaultInstance(), random.nextInt(3));
        default -> open(client, Rpc.RANGE, range, 1);
      }
    }
  }

  private void watch(SimClient client, WatchCreateRequest.Builder watch, int copies) {
    open(client, Rpc.WATCH, WatchRequest.newBuilder().setCreateRequest(watch).build(), copies);
  }

  private void open(SimClient client, Rpc rpc, Message request, int copies) {
    SimCall call = client.open(rpc, Receiver.of(response -> {}, status -> {}));
    calls.add(call);
    Collections.nCopies(copies, request).forEach(call::send);
    call.halfClose();
    call.stopReadingFor(random.nextLong(2 * SECOND));
    if (rpc == Rpc.WATCH || random.nextInt(3) == 0) {
      run.after(random.nextLong((2 * SECOND) >> random.nextInt(5)), call::cancel);
    }
  }

  @Override
  public Optional<String> unsettled() {
    return calls.stream().filter(SimCall::isOpen).findFirst().map(call -> call + " doesn't end");
  }
}
