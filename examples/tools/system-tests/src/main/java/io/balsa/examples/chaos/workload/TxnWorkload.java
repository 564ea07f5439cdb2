package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.model.Compare;
import io.balsa.examples.chaos.model.KvOp;
import io.balsa.examples.chaos.model.KvRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Transactions on a few keys, with all kinds of conditions and operations in both branches. Clients regularly switch to
 * new keys, because the linearizability search needs a short history of each key.
 */
public final class TxnWorkload implements Workload {
  private static final int KEYS = 8;

  /** The number of steps before clients use new keys. */
  private static final int STEPS_PER_GENERATION = 300;

  private final AtomicLong steps = new AtomicLong();

  /** The latest known revision of each key. Conditions use these revisions, so that some conditions are true. */
  private final ConcurrentHashMap<String, Long> recentMods = new ConcurrentHashMap<>();

  @Override
  public void step(Client client) {
    SplittableRandom random = client.random();
    long generation = steps.incrementAndGet() / STEPS_PER_GENERATION;
    List<Compare> compares = new ArrayList<>();
    for (String key : someKeys(random, generation, 2)) {
      compares.add(compare(random, key));
    }
    KvRequest request =
        KvRequest.txn(
            compares,
            ops(client, generation, random.nextInt(1, 4)),
            ops(client, generation, random.nextInt(3)));
    client
        .call(request)
        .ifPresent(
            response ->
                request
                    .branch(response.succeeded())
                    .forEach(
                        op -> {
                          if (op instanceof KvOp.Put) {
                            recentMods.put(op.key(), response.revision());
                          }
                        }));
  }

  private Compare compare(SplittableRandom random, String key) {
    Compare.Relation relation =
        Compare.Relation.values()[random.nextInt(Compare.Relation.values().length)];
    long recent = recentMods.getOrDefault(key, 0L);
    return switch (random.nextInt(4)) {
      case 0 -> new Compare(Compare.Target.MOD, key, relation, recent, "");
      case 1 -> new Compare(Compare.Target.CREATE, key, relation, recent, "");
      case 2 -> new Compare(Compare.Target.VERSION, key, relation, random.nextInt(6), "");
      default ->
          new Compare(
              Compare.Target.VALUE,
              key,
              relation,
              0,
              random.nextInt(12) + "." + random.nextInt(99));
    };
  }

  private static List<KvOp> ops(Client client, long generation, int count) {
    List<KvOp> ops = new ArrayList<>();
    for (String key : someKeys(client.random(), generation, count)) {
      switch (client.random().nextInt(5)) {
        case 0 -> ops.add(new KvOp.Delete(key));
        case 1, 2 -> ops.add(new KvOp.Get(key));
        default -> ops.add(new KvOp.Put(key, client.uniqueValue(), 0));
      }
    }
    return ops;
  }

  /** Returns distinct keys, because the server rejects a transaction that changes a key twice. */
  private static TreeSet<String> someKeys(SplittableRandom random, long generation, int count) {
    TreeSet<String> keys = new TreeSet<>();
    for (int i = 0; i < count; i++) {
      keys.add("k" + generation + "." + random.nextInt(KEYS));
    }
    return keys;
  }
}
