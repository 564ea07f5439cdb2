package io.balsa.kv.simulator.keys;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** A client of the KV service. It checks nothing, because the {@link KeysOracle} sees its calls. */
final class KeysClient {

  private static final int PAGES_MAX = 4;

  private final StoreRun run;
  private final SimClient client;
  private final KeySpace space;
  private final SplittableRandom random;

  /** Each kind of operation appears as often as its weight in this run. */
  private final List<Consumer<Runnable>> operations = new ArrayList<>();

  private int openCalls;

  KeysClient(StoreRun run, SimClient client, KeySpace space, SplittableRandom random) {
    this.run = run;
    this.client = client;
    this.space = space;
    this.random = random;
    add(3, then -> call(Rpc.PUT, space.put(), then));
    add(1, then -> call(Rpc.DELETE_RANGE, space.delete(), then));
    add(4, then -> call(Rpc.TXN, space.txn(revision(), 2), then));
    add(2, this::update);
    add(2, then -> read(space.range(revision()).toBuilder(), then));
    add(2, then -> read(RangeRequest.newBuilder().setKey(space.key()), then));
    add(2, this::list);
    add(1, this::readTogether);
    add(1, this::sendUnusual);
    add(1, random.nextBoolean() ? this::fillAny : this::writeWhileStreaming);
  }

  private void add(int weight, Consumer<Runnable> operation) {
    operations.addAll(Collections.nCopies(weight << random.nextInt(3), operation));
  }

  boolean isIdle() {
    return openCalls == 0;
  }

  /** Performs random operations, one after the other. */
  void perform(int count) {
    if (count > 0 && !run.isStopping()) {
      if (random.nextInt(8) == 0) {
        client.moveOn();
      }
      operations.get(random.nextInt(operations.size())).accept(() -> perform(count - 1));
    }
  }

  private void fillAny(Runnable then) {
    fill(random.nextInt(space.keys().size()), 2 + random.nextInt(10), then);
  }

  /** Writes many keys in one revision. */
  void fill(int first, int count, Runnable then) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (ByteString key :
        space.keys().subList(first, Math.min(first + count, space.keys().size()))) {
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(key)
          .setValue(count > 12 ? space.value(8) : space.value());
    }
    call(Rpc.TXN, txn.build(), then);
  }

  /** Reads a key and replaces it unless it has changed, as Kubernetes does. */
  private void update(Runnable then) {
    RangeRequest get =
        RangeRequest.newBuilder().setKey(space.key()).setSerializable(random.nextBoolean()).build();
    range(
        get,
        then,
        found -> {
          TxnRequest.Builder txn = TxnRequest.newBuilder();
          txn.addCompareBuilder()
              .setKey(get.getKey())
              .setTarget(Compare.CompareTarget.MOD)
              .setModRevision(found.getKvsCount() == 0 ? 0 : found.getKvs(0).getModRevision());
          txn.addSuccessBuilder()
              .getRequestPutBuilder()
              .setKey(get.getKey())
              .setValue(space.value());
          txn.addFailureBuilder().setRequestRange(get);
          call(Rpc.TXN, txn.build(), then);
        });
  }

  private void list(Runnable then) {
    RangeRequest.Builder list = KeySpace.ALL.range();
    if (random.nextInt(3) == 0) {
      list.setKey(space.key()).setRangeEnd(space.end());
    }
    if (random.nextInt(3) == 0) {
      list.setRevision(revision() - random.nextInt(8));
    }
    int limit = 1 + random.nextInt(space.keys().size() / 2);
    if (random.nextInt(3) == 0) {
      page(list.setLimit(limit), PAGES_MAX, then);
    } else {
      read(list.setLimit(random.nextBoolean() ? 0 : limit), then);
    }
  }

  /** Reads all pages at the revision of the first one, as Kubernetes does. */
  private void page(RangeRequest.Builder list, int pagesLeft, Runnable then) {
    range(
        list.build(),
        then,
        page -> {
          if (!page.getMore() || pagesLeft == 1) {
            then.run();
            return;
          }
          if (list.getRevision() <= 0) {
            list.setRevision(page.getHeader().getRevision());
          }
          ByteString last = page.getKvs(page.getKvsCount() - 1).getKey();
          page(list.setKey(last.concat(KeySpan.ZERO)), pagesLeft - 1, then);
        });
  }

  private void read(RangeRequest.Builder range, Runnable then) {
    RangeRequest request = range.setSerializable(random.nextInt(3) == 0).build();
    if (random.nextInt(4) > 0) {
      call(Rpc.RANGE, request, then);
    } else {
      stream(request, then);
    }
  }

  /** Changes keys between the chunks of a stream. */
  private void writeWhileStreaming(Runnable then) {
    stream(KeySpace.ALL.range().build(), () -> {});
    fillAny(then);
  }

  private void stream(RangeRequest request, Runnable then) {
    openCalls++;
    SimCall stream =
        client.open(Rpc.RANGE_STREAM, Receiver.of(chunk -> {}, status -> onEnd(status, then)));
    stream.send(request);
    stream.halfClose();
    if (random.nextBoolean()) {
      stream.stopReadingFor(World.MILLI << random.nextInt(10));
    }
    run.after(timeout().toNanos(), stream::expire);
  }

  private void readTogether(Runnable then) {
    TxnRequest.Builder txn = space.txn(revision(), 0).toBuilder().clearSuccess().clearFailure();
    for (int i = random.nextInt(4); i > 0; i--) {
      RequestOp.Builder op =
          random.nextBoolean() ? txn.addSuccessBuilder() : txn.addFailureBuilder();
      op.setRequestRange(space.range(revision()).toBuilder().setSerializable(random.nextBoolean()));
    }
    call(Rpc.TXN, txn.build(), then);
  }

  /** Sends a request that is invalid, is large, or changes a key twice in one of the ways that etcd permits. */
  private void sendUnusual(Runnable then) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    RequestOp.Builder op = txn.addSuccessBuilder();
    PutRequest.Builder put = space.put().toBuilder();
    switch (random.nextInt(12)) {
      case 0 -> op.setRequestPut(put.clearKey());
      case 1 -> op.setRequestRange(KeySpace.ALL.range().setSortOrderValue(7));
      case 2 ->
          txn.addAllFailure(
              Collections.nCopies(
                  RequestRules.TXN_OPS_MAX + 1, op.setRequestRange(KeySpace.ALL.range()).build()));
      case 3 -> op.clear();
      case 4 -> {
        // With large values, the write succeeds although its response exceeds the member's memory.
        op.setRequestRange(KeySpace.ALL.range());
        txn.addAllSuccess(Collections.nCopies(4, op.build()))
            .addSuccessBuilder()
            .setRequestDeleteRange(space.delete());
      }
      case 5, 6, 7 -> {
        op.getRequestTxnBuilder().addSuccessBuilder().setRequestPut(put);
        txn.addSuccessBuilder()
            .getRequestTxnBuilder()
            .addSuccessBuilder()
            .getRequestDeleteRangeBuilder()
            .setKey(put.getKey());
      }
      default -> {
        op.getRequestDeleteRangeBuilder().setKey(put.getKey()).setRangeEnd(KeySpan.ZERO);
        // With ignore_lease, the put of the deleted key fails, and the store must roll the deletion
        // back.
        txn.addSuccessBuilder()
            .setRequestPut(put.clearLease().setIgnoreLease(random.nextInt(3) > 0));
      }
    }
    call(Rpc.TXN, txn.build(), then);
  }

  void compact() {
    long revision =
        random.nextInt(16) == 0
            ? Long.MAX_VALUE
            : revision() - random.nextInt(1 << random.nextInt(6));
    call(
        Rpc.COMPACT,
        CompactionRequest.newBuilder()
            .setRevision(revision)
            .setPhysical(random.nextBoolean())
            .build(),
        () -> {});
  }

  private void range(RangeRequest request, Runnable onFailure, Consumer<RangeResponse> onResponse) {
    client.<RangeResponse>call(
        Rpc.RANGE,
        request,
        timeout(),
        reply -> {
          if (reply.isOk() && !run.isStopping()) {
            onResponse.accept(reply.response());
          } else {
            onFailure.run();
          }
        });
  }

  private void call(Rpc rpc, Message request, Runnable then) {
    openCalls++;
    client.call(rpc, request, timeout(), reply -> onEnd(reply.status(), then));
  }

  private void onEnd(CallStatus status, Runnable then) {
    openCalls--;
    if (status.code() != Code.UNAVAILABLE) {
      then.run();
    }
  }

  /**
   * Returns a random timeout. Short ones abandon a call while it runs, and long ones outlast the run unless the member ends the
   * call.
   */
  private Duration timeout() {
    return switch (random.nextInt(8)) {
      case 0 -> Duration.ofMillis(1 + random.nextInt(10));
      case 1, 2, 3 -> Duration.ofMillis(500);
      default -> Duration.ofHours(1);
    };
  }

  private long revision() {
    return run.cluster().history().revision();
  }
}
