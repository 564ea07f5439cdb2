package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.MICRO;
import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.run.StoreRun;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Grants leases, uses them, and revokes or abandons them. Doesn't wait for responses, so its calls overlap. */
final class LeaseClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** The lease ids that all clients share; with 0, the member chooses one. */
  private static final long[] IDS = {0, 0, 0x101, 0x102, 0x103, 0x104, -0x105, Long.MIN_VALUE};

  private static final int KEYS = 6;

  private final StoreRun run;
  private final SimClient client;
  private final SplittableRandom random;
  private final LeaseLedger ledger;
  private final Stalls stalls;
  private final KeepAlive keepAlive;
  private final List<SimCall> singleRenewals = new ArrayList<>();
  private long current = Long.MIN_VALUE;

  LeaseClient(StoreRun run, SimClient client, LeaseLedger ledger, Stalls stalls) {
    this.run = run;
    this.client = client;
    this.random = run.world().random("lease client");
    this.ledger = ledger;
    this.stalls = stalls;
    this.keepAlive = new KeepAlive(run, client);
  }

  boolean hasEnded() {
    return keepAlive.hasEnded() && singleRenewals.stream().noneMatch(SimCall::isOpen);
  }

  /** Acts now, and again after each pause until the run stops. */
  void act() {
    if (run.isStopping()) {
      keepAlive.finish();
      return;
    }
    if (random.nextInt(ledger.find(current).isPresent() ? 6 : 2) == 0) {
      abandon(current);
      grant(IDS[random.nextInt(IDS.length)]);
    } else {
      stalls.strike(3);
      use(current);
    }
    if (random.nextInt(8) == 0) {
      client.moveOn();
    }
    run.after(random.nextInt(600) * MILLI, this::act);
  }

  /** Stops the renewals. Often returns to the lease at about its deadline, where calls race with the expiry. */
  private void abandon(long id) {
    keepAlive.keep(0);
    Optional<Incarnation> lease = ledger.find(id);
    if (lease.isPresent() && random.nextInt(3) > 0) {
      long nanos = lease.get().promisedNanos - run.now() + random.nextInt(-60, 100) * MILLI;
      run.after(Math.max(0, nanos), () -> raceWithExpiry(id));
    }
  }

  private void raceWithExpiry(long id) {
    if (run.isStopping()) {
      return;
    }
    stalls.strike(30);
    stalls.delayCommits(50);
    if (random.nextBoolean()) {
      use(id);
    } else {
      renewOnce(id);
    }
    if (random.nextBoolean()) {
      revoke(id);
    } else {
      run.after(random.nextInt(400) * MILLI, () -> grant(id));
    }
  }

  /** Like etcd's {@code KeepAliveOnce}. The call has no deadline, so the member must end it. */
  private void renewOnce(long id) {
    SimCall call = client.open(Rpc.LEASE_KEEP_ALIVE, Receiver.of(response -> {}, status -> {}));
    call.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    call.halfClose();
    singleRenewals.add(call);
  }

  private void use(long id) {
    switch (random.nextInt(12)) {
      case 0, 1 -> attach(id);
      case 2 -> attach(0);
      case 3, 4, 5 ->
          call(
              Rpc.LEASE_TIME_TO_LIVE,
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(random.nextBoolean()));
      case 6 -> call(Rpc.LEASE_LEASES, LeaseLeasesRequest.newBuilder());
      case 7, 8 -> keepAlive.renew(id);
      case 9 -> {
        for (int left = random.nextInt(30) == 0 ? 200 : 3; left > 0; left--) {
          keepAlive.renew(left == 2 ? id : IDS[random.nextInt(IDS.length)]);
        }
      }
      default -> revoke(id);
    }
  }

  /** Revokes a lease, and usually grants the same id again at once. */
  private void revoke(long id) {
    call(Rpc.LEASE_REVOKE, LeaseRevokeRequest.newBuilder().setID(id));
    if (random.nextInt(4) > 0) {
      run.after(random.nextInt(3_000) * MICRO, () -> grant(id));
    }
  }

  private void grant(long id) {
    long ttl =
        random.nextInt(40) == 0
            ? Long.MAX_VALUE
            : random.nextInt(LeaseOracle.SHORT_TTL_SECONDS + 1);
    client.<LeaseGrantResponse>call(
        Rpc.LEASE_GRANT,
        LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build(),
        TIMEOUT,
        reply -> {
          if (reply.isOk() && !run.isStopping()) {
            current = reply.response().getID();
            keepAlive.keep(random.nextBoolean() ? current : 0);
            attach(current);
          }
        });
  }

  /** Puts a random key with this lease, which creates the key or moves it from its previous lease. */
  private void attach(long id) {
    ByteString key = LeaseOracle.PREFIX.concat(ByteString.copyFromUtf8("k" + random.nextInt(KEYS)));
    call(Rpc.PUT, PutRequest.newBuilder().setKey(key).setLease(id));
  }

  private void call(Rpc rpc, Message.Builder request) {
    client.call(rpc, request.build(), TIMEOUT, reply -> {});
  }
}
