package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.TxnResponse;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Clients put, read, delete and compare-and-set the same four keys, and regularly switch to new keys. */
public final class RegisterWorkload implements Workload {
  private static final int KEYS = 4;

  /** The number of steps before clients use new keys. The linearizability search needs a short history of each key. */
  private static final int STEPS_PER_GENERATION = 600;

  private final AtomicLong steps = new AtomicLong();

  @Override
  public void step(Client client) {
    SplittableRandom random = client.random();
    long generation = steps.incrementAndGet() / STEPS_PER_GENERATION;
    String key = "k" + generation + "." + random.nextInt(KEYS);
    switch (random.nextInt(10)) {
      case 0, 1, 2 -> client.call(Ops.put(key, client.uniqueValue()));
      case 3, 4, 5 -> client.call(Ops.get(key));
      case 6 -> client.call(Ops.serializableGet(key));
      case 7 -> client.call(Ops.delete(key));
      default -> compareAndSet(client, key);
    }
  }

  private static void compareAndSet(Client client, String key) {
    Optional<TxnResponse> read = client.call(Ops.get(key));
    if (read.isEmpty()) {
      return;
    }
    List<KeyValue> found = read.get().getResponses(0).getResponseRange().getKvsList();
    KeyValue current = found.isEmpty() ? KeyValue.getDefaultInstance() : found.get(0);
    Compare unchanged =
        found.isEmpty() || client.random().nextBoolean()
            ? Ops.modIs(key, current.getModRevision())
            : Ops.valueIs(key, current.getValue().toStringUtf8());
    client.call(
        KvRequest.txn(
            List.of(unchanged),
            List.of(Ops.put(key, client.uniqueValue())),
            List.of(Ops.get(key))));
  }
}
