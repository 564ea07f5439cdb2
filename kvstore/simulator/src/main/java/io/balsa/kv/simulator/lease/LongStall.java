package io.balsa.kv.simulator.lease;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.NodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * After the other checks, stops the state machine of the leader, or of all members, for longer than a TTL. The leadership
 * must move if and only if another voter isn't stalled. Renewals must be answered, and the stall must not count against a lease.
 */
public final class LongStall implements Workload {
  private static final int TTL_ELECTIONS = 8;

  private enum Kind {
    LEADER,
    ALL,
    ALL_AND_LEADER_CRASHES
  }

  private final StoreRun run;
  private final SimCluster cluster;
  private final LeaseOracle oracle;
  private final SplittableRandom random;
  private final long ttlNanos;

  public LongStall(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    this.oracle = LeaseOracle.of(run);
    this.random = run.world().random("long stall");
    this.ttlNanos = (TTL_ELECTIONS * run.electionNanos() / SECOND + 1) * SECOND;
  }

  @Override
  public void check() {
    awaitHealth();
    SimMember leader = cluster.leader().orElseThrow();
    List<SimMember> voters =
        cluster.running().stream()
            .filter(member ->
                cluster.listedAt(member).filter(listed -> !listed.getIsLearner()).isPresent())
            .toList();
    Kind kind = voters.size() < 3 ? Kind.ALL : Kind.values()[random.nextInt(Kind.values().length)];
    List<SimMember> survivors =
        voters.stream()
            .filter(member -> kind != Kind.ALL_AND_LEADER_CRASHES || !member.equals(leader))
            .toList();
    SimClient client =
        cluster.clients().create("patient").pin(survivors.get(random.nextInt(survivors.size())));
    Reply<LeaseGrantResponse> held = run.await(client.call(Rpc.LEASE_GRANT, grant()));
    Reply<LeaseGrantResponse> idle = run.await(client.call(Rpc.LEASE_GRANT, grant()));
    if (!held.isOk() || !idle.isOk()) {
      return; // An alarm or a limit has refused them.
    }
    run.sleep(run.electionNanos() / 2); // All members apply the grants.
    stall(kind, leader, client, held.response().getID());
    run.sleep(SECOND);
    checkExists(held.response().getID());
    if (kind != Kind.LEADER) {
      checkExists(idle.response().getID());
    }
    awaitHealth();
    run.reach("lease renewed in a long stall");
  }

  private void stall(Kind kind, SimMember leader, SimClient client, long lease) {
    long start = run.now();
    long nanos = ttlNanos + 2 * run.electionNanos();
    long term = term();
    oracle.onStall(nanos);
    for (SimMember member : kind == Kind.LEADER ? List.of(leader) : cluster.running()) {
      member.process().orElseThrow().runtime().stall("balsa-apply", nanos);
    }
    client.call(Rpc.LEASE_GRANT, grant(), Duration.ofSeconds(1), reply -> {}); // The long command.
    KeepAlive keepAlive = new KeepAlive(run, client);
    keepAlive.keep(lease);
    if (kind == Kind.ALL_AND_LEADER_CRASHES) {
      run.sleep(random.nextLong(run.electionNanos()));
      cluster.startAfter(leader, nanos);
      leader.crash();
    }
    while (run.now() + 100 * MILLI < start + nanos) {
      run.sleep(100 * MILLI);
      run.check(
          run.now() - Math.max(start, keepAlive.renewedNanos()) < ttlNanos,
          "RenewalsAreAnswered",
          "no renewal has succeeded for a TTL; stalled: %s",
          kind);
    }
    keepAlive.finish();
    boolean isRight =
        switch (kind) {
          case LEADER -> term() == term + 1 && !cluster.leader().equals(Optional.of(leader));
          case ALL -> term() == term;
          case ALL_AND_LEADER_CRASHES -> term() > term;
        };
    run.check(
        isRight,
        "StalledLeaderHandsOver",
        "term %d has followed %d; stalled: %s",
        term(),
        term,
        kind);
  }

  private LeaseGrantRequest grant() {
    return LeaseGrantRequest.newBuilder().setTTL(ttlNanos / SECOND).build();
  }

  private long term() {
    return cluster.leader().flatMap(SimCluster::status).map(NodeStatus::term).orElse(0L);
  }

  private void checkExists(long lease) {
    run.check(
        oracle.ledger().find(lease).isPresent(), "StallsDoNotCount", "lease %x has ended", lease);
  }

  /** Returns whether the member serves clients, which a stalled one doesn't. The fitness workload checks how soon it recovers. */
  private static boolean isFit(SimMember member) {
    return member.isReady()
        && member.engine().orElseThrow().context().fitness().problem().isEmpty();
  }

  private void awaitHealth() {
    run.awaitNone(() ->
        cluster.leader().isPresent() && cluster.healthy().stream().allMatch(LongStall::isFit)
            ? Optional.empty()
            : Optional.of("a leader and ready members"));
  }
}
