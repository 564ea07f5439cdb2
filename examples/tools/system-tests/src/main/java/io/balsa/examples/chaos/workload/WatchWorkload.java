package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.examples.chaos.watch.WatchRange;
import io.balsa.kv.proto.RequestOp;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Transactions that change one to six keys, and watches with different ranges and filters. */
public final class WatchWorkload implements Workload {
  private static final int KEYS = 12;

  @Override
  public void step(Client client) {
    SplittableRandom random = client.random();
    switch (random.nextInt(6)) {
      case 0 -> client.call(Ops.get(key(random)));
      case 1 -> client.call(Ops.delete(key(random)));
      case 2, 3 -> client.call(Ops.put(key(random), client.uniqueValue()));
      default -> client.call(KvRequest.txn(List.of(), changes(client), List.of()));
    }
  }

  private static String key(SplittableRandom random) {
    return String.format("k%02d", random.nextInt(KEYS));
  }

  private static List<RequestOp> changes(Client client) {
    SplittableRandom random = client.random();
    List<RequestOp> changes = new ArrayList<>();
    int first = random.nextInt(KEYS);
    int count = random.nextInt(2, 7);
    for (int i = 0; i < count; i++) {
      String key = String.format("k%02d", (first + i) % KEYS);
      changes.add(random.nextInt(3) == 0 ? Ops.delete(key) : Ops.put(key, client.uniqueValue()));
    }
    return changes;
  }

  @Override
  public List<WatchRange> watches() {
    return List.of(
        new WatchRange("k03", "", true, true, true, true),
        new WatchRange("k03", "", true, true, false, false),
        new WatchRange("k02", "k08", true, true, true, true),
        new WatchRange("k02", "k08", true, false, true, true),
        new WatchRange("k02", "k08", false, true, true, true),
        new WatchRange("k", "l", true, true, true, false),
        new WatchRange("k", "l", true, true, false, true),
        new WatchRange("k10", "\0", true, true, true, true),
        new WatchRange("unused", "", true, true, true, true));
  }
}
