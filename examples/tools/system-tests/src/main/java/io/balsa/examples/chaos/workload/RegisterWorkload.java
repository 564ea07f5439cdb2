package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.model.Compare;
import io.balsa.examples.chaos.model.KvOp;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.KvResponse;
import io.balsa.examples.chaos.model.KvResult;
import io.balsa.examples.chaos.model.Version;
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
      case 0, 1, 2 -> client.call(KvRequest.put(key, client.uniqueValue()));
      case 3, 4, 5 -> client.call(KvRequest.get(key));
      case 6 -> client.call(KvRequest.serializableGet(key));
      case 7 -> client.call(KvRequest.delete(key));
      default -> compareAndSet(client, key);
    }
  }

  private static void compareAndSet(Client client, String key) {
    Optional<KvResponse> read = client.call(KvRequest.get(key));
    if (read.isEmpty()) {
      return;
    }
    Optional<Version> current = ((KvResult.Got) read.get().results().get(0)).version();
    Compare unchanged =
        current.isEmpty() || client.random().nextBoolean()
            ? Compare.modIs(key, current.map(Version::mod).orElse(0L))
            : Compare.valueIs(key, current.get().value());
    client.call(
        KvRequest.txn(
            List.of(unchanged),
            List.of(new KvOp.Put(key, client.uniqueValue(), 0)),
            List.of(new KvOp.Get(key))));
  }
}
