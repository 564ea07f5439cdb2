package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.Compare.CompareResult;
import io.balsa.kv.proto.Compare.CompareTarget;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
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
    client.call(request).ifPresent(response -> remember(request.txn(), response));
  }

  private void remember(TxnRequest txn, TxnResponse response) {
    for (RequestOp op : response.getSucceeded() ? txn.getSuccessList() : txn.getFailureList()) {
      if (op.hasRequestPut()) {
        recentMods.put(
            op.getRequestPut().getKey().toStringUtf8(), response.getHeader().getRevision());
      }
    }
  }

  private Compare compare(SplittableRandom random, String key) {
    CompareResult relation = CompareResult.forNumber(random.nextInt(4));
    long recent = recentMods.getOrDefault(key, 0L);
    Compare.Builder compare =
        switch (random.nextInt(4)) {
          case 0 -> Ops.modIs(key, recent).toBuilder();
          case 1 -> Ops.compare(key, CompareTarget.CREATE).setCreateRevision(recent);
          case 2 -> Ops.compare(key, CompareTarget.VERSION).setVersion(random.nextInt(6));
          default -> Ops.valueIs(key, random.nextInt(12) + "." + random.nextInt(99)).toBuilder();
        };
    return compare.setResult(relation).build();
  }

  private static List<RequestOp> ops(Client client, long generation, int count) {
    List<RequestOp> ops = new ArrayList<>();
    for (String key : someKeys(client.random(), generation, count)) {
      switch (client.random().nextInt(5)) {
        case 0 -> ops.add(Ops.delete(key));
        case 1, 2 -> ops.add(Ops.get(key));
        default -> ops.add(Ops.put(key, client.uniqueValue()));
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
