package io.balsa.kv.simulator.lock;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.Clients;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.lease.LeaseLedger;
import io.balsa.kv.simulator.lease.LeaseOracle;
import io.balsa.kv.simulator.lease.Stalls;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Clients that contend for locks or leadership, and clients that observe them. Both services use the same queues. */
public final class LockWorkload implements Workload, CallOracle {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final ByteString NAME = Queues.PREFIX.concat(ByteString.copyFromUtf8("a"));

  private final StoreRun run;
  private final SplittableRandom random;
  private final Queues queues;
  private final LeaseLedger leases;
  private final Stalls watchStalls;
  private final List<Contender> contenders = new ArrayList<>();
  private @Nullable SimCall observation;

  public LockWorkload(StoreRun run) {
    this.run = run;
    this.random = run.world().random("locks");
    this.queues = new Queues(run.cluster().history());
    this.leases = LeaseOracle.of(run).ledger();
    this.watchStalls = new Stalls(run, "watch-hub");
  }

  @Override
  public void start() {
    Clients clients = run.cluster().clients();
    LockOracle locks = new LockOracle(run, queues, leases);
    ElectionOracle elections = new ElectionOracle(run, queues);
    clients.observe(locks);
    clients.observe(elections);
    clients.observe(this);
    queues.history().addListener((revision, events) -> events.forEach(locks::onEvent));
    run.every(100 * MILLI, elections::checkObservers);

    Stalls stalls = new Stalls(run, "balsa-apply", "kv-read", "watch-hub");
    for (int i = run.clients(random.nextInt(2, 5)); i > 0; i--) {
      Contender contender =
          new Contender(run, clients.create("lock" + i), NAME, random.nextBoolean(), stalls);
      contenders.add(contender);
      run.after(run.electionNanos(), contender::beginSession);
    }
    SimClient observer = clients.create("observer");
    run.every(500 * MILLI, () -> observe(observer));
  }

  /** Sometimes stalls the member, so that the lock's queue can change between a call's read and the start of its watch. */
  @Override
  public void onStart(SimCall call) {
    if (call.rpc() == Rpc.LOCK || call.rpc() == Rpc.CAMPAIGN || call.rpc() == Rpc.OBSERVE) {
      watchStalls.strike(call.member(), 40);
    }
  }

  private void observe(SimClient client) {
    if (unsettled().isEmpty()) {
      return;
    }
    LeaderRequest request = LeaderRequest.newBuilder().setName(NAME).build();
    if (observation != null && !run.isStopping() && random.nextInt(10) == 0) {
      observation.cancel();
    }
    if (observation == null || !observation.isOpen()) {
      observation = client.open(Rpc.OBSERVE, Receiver.of(leader -> {}, status -> {}));
      observation.send(request);
      observation.halfClose();
    }
    client.moveOn();
    client.<LeaderResponse>call(
        Rpc.LEADER,
        request,
        TIMEOUT,
        reply -> {
          if (reply.isOk()) {
            evictIfLongLived(client, reply.response().getKv().getLease());
          }
        });
  }

  /**
   * Revokes a lease with a long TTL. A lease that a member grants for a lock call lasts a minute, and the run shouldn't wait for
   * that.
   */
  private void evictIfLongLived(SimClient client, long lease) {
    if (leases.ttlSeconds(lease) > LeaseOracle.SHORT_TTL_SECONDS) {
      client.call(
          Rpc.LEASE_REVOKE,
          LeaseRevokeRequest.newBuilder().setID(lease).build(),
          TIMEOUT,
          reply -> {});
    }
  }

  @Override
  public void onPhase(Phase phase) {
    if (phase == Phase.CHECKS && observation != null) {
      observation.cancel();
    }
  }

  @Override
  public Optional<String> unsettled() {
    return contenders.stream()
        .flatMap(contender -> contender.unsettled().stream())
        .findFirst()
        .or(() -> queues.holder(NAME).map(kv -> "the deletion of " + kv.getKey().toStringUtf8()));
  }
}
