package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.testkit.process.HarnessException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/** Fills a store before a measurement, with many puts per transaction. */
final class Filler {
  /** etcd's {@code --max-txn-ops}. */
  private static final int PUTS_PER_TXN = 128;

  private static final int BYTES_PER_TXN = 256 * 1024;
  private static final int CLIENTS = 16;
  private static final long MINUTES_MAX = 60;
  private static final int TRIES_MAX = 3;

  private Filler() {}

  /** Puts all keys with values of the given size. Retries twice, because calls can time out on a busy machine. */
  static void fill(Connections connections, Keys keys, int valueBytes) {
    ByteString value = Keys.value(valueBytes);
    fill(connections, keys, 0, valueBytes, number -> value);
  }

  /** Puts the keys from number {@code first} on. */
  static void fill(
      Connections connections,
      Keys keys,
      int first,
      int valueBytes,
      LongFunction<ByteString> values) {
    for (int tries = 1; ; tries++) {
      Tally tally = putAll(connections, keys, first, valueBytes, values);
      if (tally.errors() == 0) {
        return;
      }
      if (tries == TRIES_MAX) {
        throw new HarnessException("can't fill the store: " + tally.firstError());
      }
    }
  }

  private static Tally putAll(
      Connections connections,
      Keys keys,
      int first,
      int valueBytes,
      LongFunction<ByteString> values) {
    int perTxn = Math.max(1, Math.min(PUTS_PER_TXN, BYTES_PER_TXN / valueBytes));
    RequestSource source =
        number -> {
          long from = first + number * perTxn;
          return from >= keys.space()
              ? null
              : Request.txn(puts(keys, from, Math.min(from + perTxn, keys.space()), values));
        };
    Tally tally = new Tally(CLIENTS);
    ClosedLoop.start(connections, CLIENTS, source, tally);
    tally.awaitIdle(MINUTES_MAX, TimeUnit.MINUTES);
    return tally;
  }

  static boolean isFilled(Connections connections, Keys keys) {
    var all = keys.span(0, keys.space()).range().setCountOnly(true).setSerializable(true);
    var kv =
        KVGrpc.newBlockingStub(connections.of(0)).withDeadlineAfter(MINUTES_MAX, TimeUnit.MINUTES);
    return kv.range(all.build()).getCount() == keys.space();
  }

  private static TxnRequest puts(Keys keys, long from, long to, LongFunction<ByteString> values) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (long number = from; number < to; number++) {
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(
                  PutRequest.newBuilder().setKey(keys.at(number)).setValue(values.apply(number))));
    }
    return txn.build();
  }
}
