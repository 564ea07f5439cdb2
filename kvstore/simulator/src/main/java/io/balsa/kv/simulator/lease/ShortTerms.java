package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * After the other checks, ends each term within a second. An abandoned lease must end within the bound of decision 55,
 * and a renewed lease must survive, even if the cluster is down for longer than the TTL.
 */
public final class ShortTerms implements Workload {
  private static final int TTL_SECONDS = 4;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The time at the end of each term that may not be deducted from a lease's TTL: one tick and one commit. */
  private static final long UNCOUNTED_NANOS = 300 * MILLI;

  private final StoreRun run;
  private final SimCluster cluster;
  private final LeaseLedger ledger;
  private final SplittableRandom random;

  public ShortTerms(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    this.ledger = LeaseOracle.of(run).ledger();
    this.random = run.world().random("short terms");
  }

  @Override
  public void check() {
    SimClient client = cluster.clients().create("holder");
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
    Reply<LeaseGrantResponse> abandoned = run.await(client.call(Rpc.LEASE_GRANT, grant, TIMEOUT));
    Reply<LeaseGrantResponse> held = run.await(client.call(Rpc.LEASE_GRANT, grant, TIMEOUT));
    if (abandoned.isOk() && held.isOk()) { // An alarm or a limit may refuse them.
      changeLeaders(client, abandoned.response().getID(), held.response().getID());
      run.reach("lease expired in short terms");
    }
  }

  private void changeLeaders(SimClient client, long abandoned, long held) {
    SimMember leader = awaitLeader(client, held);
    long firstTerm = SimCluster.status(leader).orElseThrow().term();
    long countedNanos = 0;
    for (int round = 0; ledger.find(abandoned).isPresent(); round++) {
      run.check(
          countedNanos < TTL_SECONDS * SECOND + run.electionNanos(),
          "AbandonedLeasesEnd",
          "lease %x exists although its later leaders have served for more than %d ms",
          abandoned,
          countedNanos / MILLI);
      endTerm(client, leader);
      leader = awaitLeader(client, held);
      long termNanos = random.nextLong(UNCOUNTED_NANOS, SECOND);
      if (SimCluster.status(leader).orElseThrow().term() > firstTerm) {
        countedNanos += (termNanos - UNCOUNTED_NANOS) * 4 / 5;
      }
      run.sleep(termNanos);
      if (round % 2 == 1) {
        renew(client, held);
      }
      run.check(ledger.find(held).isPresent(), "RenewedLeasesSurvive", "lease %x has ended", held);
    }
  }

  /** Waits until a leader has loaded the leases, and connects the client to it. */
  private SimMember awaitLeader(SimClient client, long lease) {
    run.awaitNone(() ->
        cluster.leader().filter(SimMember::isReady).isPresent()
            ? Optional.empty()
            : Optional.of("no leader"));
    SimMember leader = cluster.leader().orElseThrow();
    run.served(
        client.pin(leader),
        Rpc.LEASE_TIME_TO_LIVE,
        LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
    return leader;
  }

  private void endTerm(SimClient client, SimMember leader) {
    List<Member> successors =
        cluster.running().stream()
            .filter(member -> !member.equals(leader))
            .flatMap(member -> cluster.listedAt(member).stream())
            .filter(member -> !member.getIsLearner())
            .toList();
    int choice = random.nextInt(8);
    if (choice == 0) {
      cluster.running().forEach(member -> cutPower(member, (TTL_SECONDS + 2) * SECOND));
    } else if (choice == 1 || successors.isEmpty()) {
      cutPower(leader, 100 * MILLI);
    } else {
      long target = successors.get(random.nextInt(successors.size())).getID();
      run.await(
          client.call(
              Rpc.MOVE_LEADER,
              MoveLeaderRequest.newBuilder().setTargetID(target).build(),
              TIMEOUT));
    }
  }

  private void cutPower(SimMember member, long nanos) {
    cluster.startAfter(member, nanos);
    member.losePower();
  }

  private void renew(SimClient client, long lease) {
    SimCall call = client.open(Rpc.LEASE_KEEP_ALIVE, Receiver.of(response -> {}, status -> {}));
    call.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    call.halfClose();
    run.awaitNone(() -> call.isOpen() ? Optional.of("a renewal") : Optional.empty());
  }
}
