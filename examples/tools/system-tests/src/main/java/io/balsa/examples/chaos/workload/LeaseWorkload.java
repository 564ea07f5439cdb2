package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.client.KeepAlive;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.examples.chaos.workload.LeaseStep.Ttl;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.TxnResponse;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Leases with TTLs of two to six seconds and one key each. Clients keep a lease alive for a while, then revoke it or
 * let it expire. The deletion of the key shows when the lease ended.
 */
public final class LeaseWorkload implements Workload {

  /** The prefix of the keys, followed by the lease ID. */
  public static final String KEY_PREFIX = "kl";

  private static final long FIRST_ID = 1_000;

  private final AtomicLong ids = new AtomicLong(FIRST_ID);

  /** The current lease of each client. */
  private final Map<Integer, Long> current = new ConcurrentHashMap<>();

  public static String key(long lease) {
    return KEY_PREFIX + lease;
  }

  @Override
  public void step(Client client) {
    SplittableRandom random = client.random();
    Long lease = current.get(client.number());
    if (lease == null) {
      begin(client);
    } else if (random.nextInt(40) == 0) {
      current.remove(client.number()); // Let the lease expire.
    } else if (random.nextInt(60) == 0) {
      current.remove(client.number());
      revoke(client, lease);
    } else if (random.nextInt(3) == 0) {
      client.call(Ops.get(key(lease)));
    } else if (keepAlive(client, lease).filter(ttl -> ttl.ttlSeconds() <= 0).isPresent()) {
      current.remove(client.number());
    }
  }

  private void begin(Client client) {
    long id = ids.getAndIncrement();
    if (!grant(client, id, client.random().nextInt(2, 7))) {
      return;
    }
    Optional<TxnResponse> put = client.call(Ops.put(key(id), client.uniqueValue(), id));
    if (put.isPresent()) {
      current.put(client.number(), id);
    }
  }

  /** Returns whether the lease has certainly been granted. */
  static boolean grant(Client client, long id, long ttl) {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build();
    return client
        .record(
            "grant",
            value(id, ttl),
            new LeaseStep.Grant(id, ttl),
            false,
            member -> new Ttl(member.lease().leaseGrant(request).getTTL()),
            response -> value(id, response.ttlSeconds()))
        .isPresent();
  }

  private static Optional<Ttl> keepAlive(Client client, long id) {
    return client.record(
        "keep-alive",
        value(id, 0),
        new LeaseStep.KeepAlive(id),
        false,
        member -> new Ttl(KeepAlive.once(member, id)),
        response -> value(id, response.ttlSeconds()));
  }

  static void revoke(Client client, long id) {
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
    client.record(
        "revoke",
        value(id, 0),
        new LeaseStep.Revoke(id),
        false,
        member -> member.lease().leaseRevoke(request),
        response -> value(id, 0));
  }

  private static Map<String, Object> value(long id, long ttl) {
    Map<String, Object> value = new LinkedHashMap<>();
    value.put("lease", id);
    if (ttl != 0) {
      value.put("ttl", ttl);
    }
    return value;
  }
}
