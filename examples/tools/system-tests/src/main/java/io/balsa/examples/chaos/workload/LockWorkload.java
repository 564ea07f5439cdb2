package io.balsa.examples.chaos.workload;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.examples.chaos.workload.LockStep.Acquired;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.UnlockRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clients that compete for three locks. The holder of a lock writes to a guarded key, on condition that the holder's
 * lock key still exists. Without this condition, a client could still write after its lease has expired.
 */
public final class LockWorkload implements Workload {

  /** The prefix of the locks' keys. */
  public static final String LOCK_PREFIX = "lock";

  /** The prefix of the guarded keys. */
  public static final String GUARDED_PREFIX = "kg";

  private static final int LOCKS = 3;
  private static final long TTL_SECONDS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(6);
  private static final long FIRST_ID = 500_000;

  private final AtomicLong ids = new AtomicLong(FIRST_ID);

  @Override
  public void step(Client client) {
    SplittableRandom random = client.random();
    String name = LOCK_PREFIX + random.nextInt(LOCKS);
    long lease = ids.getAndIncrement();
    if (LeaseWorkload.grant(client, lease, TTL_SECONDS)) {
      acquire(client, name, lease).ifPresent(held -> writeGuarded(client, name, held.lockKey()));
      if (random.nextBoolean()) { // Otherwise, the lease expires.
        LeaseWorkload.revoke(client, lease);
      }
    }
  }

  private static Optional<Acquired> acquire(Client client, String name, long lease) {
    LockRequest request =
        LockRequest.newBuilder().setName(ByteString.copyFromUtf8(name)).setLease(lease).build();
    return client.record(
        "acquire",
        Map.of("lock", name, "lease", lease),
        new LockStep.Acquire(name, lease),
        false,
        member -> new Acquired(member.lock(TIMEOUT).lock(request).getKey().toStringUtf8()),
        response -> Map.of("lock", name, "key", response.lockKey()));
  }

  private static void writeGuarded(Client client, String name, String lockKey) {
    String guarded = GUARDED_PREFIX + name;
    Compare held =
        Ops.compare(lockKey, Compare.CompareTarget.CREATE)
            .setResult(Compare.CompareResult.GREATER)
            .setCreateRevision(0)
            .build();
    int writes = client.random().nextInt(1, 5);
    for (int i = 0; i < writes; i++) {
      KvRequest write =
          KvRequest.txn(
              List.of(held),
              List.of(Ops.put(guarded, client.uniqueValue() + "@" + lockKey)),
              List.of(Ops.get(guarded)));
      Optional<TxnResponse> response = client.call(write);
      if (response.isPresent() && !response.get().getSucceeded()) {
        return; // The lease has expired, which released the lock.
      }
    }
    if (client.random().nextInt(4) > 0) {
      UnlockRequest request =
          UnlockRequest.newBuilder().setKey(ByteString.copyFromUtf8(lockKey)).build();
      client.record(
          "release",
          Map.of("key", lockKey),
          new LockStep.Release(lockKey),
          false,
          member -> member.lock(TIMEOUT).unlock(request),
          response -> Map.of("key", lockKey));
    }
  }
}
