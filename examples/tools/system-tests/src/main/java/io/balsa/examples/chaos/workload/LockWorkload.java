package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.client.KvWire;
import io.balsa.examples.chaos.history.Keyword;
import io.balsa.examples.chaos.model.Compare;
import io.balsa.examples.chaos.model.KvOp;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.KvResponse;
import io.balsa.examples.chaos.workload.LockStep.Acquired;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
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
    Optional<LeaseStep.Ttl> granted =
        client.record(
            "grant",
            Map.of(Keyword.of("lease"), lease),
            new LeaseStep.Grant(lease, TTL_SECONDS),
            false,
            member ->
                new LeaseStep.Ttl(
                    member
                        .lease()
                        .leaseGrant(
                            LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build())
                        .getTTL()),
            response -> Map.of(Keyword.of("lease"), lease));
    if (granted.isPresent()) {
      acquire(client, name, lease).ifPresent(held -> writeGuarded(client, name, held.lockKey()));
      revokeSometimes(client, lease);
    }
  }

  private static Optional<Acquired> acquire(Client client, String name, long lease) {
    LockRequest request =
        LockRequest.newBuilder().setName(KvWire.bytes(name)).setLease(lease).build();
    return client.record(
        "acquire",
        Map.of(Keyword.of("lock"), name, Keyword.of("lease"), lease),
        new LockStep.Acquire(name, lease),
        false,
        member -> new Acquired(member.lock(TIMEOUT).lock(request).getKey().toStringUtf8()),
        response -> Map.of(Keyword.of("lock"), name, Keyword.of("key"), response.lockKey()));
  }

  private static void writeGuarded(Client client, String name, String lockKey) {
    String guarded = GUARDED_PREFIX + name;
    int writes = client.random().nextInt(1, 5);
    for (int i = 0; i < writes; i++) {
      KvRequest write =
          KvRequest.txn(
              List.of(new Compare(Compare.Target.CREATE, lockKey, Compare.Relation.GREATER, 0, "")),
              List.of(new KvOp.Put(guarded, client.uniqueValue() + "@" + lockKey, 0)),
              List.of(new KvOp.Get(guarded)));
      Optional<KvResponse> response = client.call(write);
      if (response.isPresent() && !response.get().succeeded()) {
        return; // The lease has expired, which released the lock.
      }
    }
    if (client.random().nextInt(4) > 0) {
      UnlockRequest request = UnlockRequest.newBuilder().setKey(KvWire.bytes(lockKey)).build();
      client.record(
          "release",
          Map.of(Keyword.of("key"), lockKey),
          new LockStep.Release(lockKey),
          false,
          member -> member.lock(TIMEOUT).unlock(request),
          response -> Map.of(Keyword.of("key"), lockKey));
    }
  }

  /** Revokes the lease with probability ½. Otherwise, the lease expires. */
  private static void revokeSometimes(Client client, long lease) {
    if (client.random().nextBoolean()) {
      LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(lease).build();
      client.record(
          "revoke",
          Map.of(Keyword.of("lease"), lease),
          new LeaseStep.Revoke(lease),
          false,
          member -> member.lease().leaseRevoke(request),
          response -> Map.of(Keyword.of("lease"), lease));
    }
  }
}
