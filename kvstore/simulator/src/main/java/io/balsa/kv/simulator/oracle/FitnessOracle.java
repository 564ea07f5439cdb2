package io.balsa.kv.simulator.oracle;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.lease.LeaseOracle;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.testkit.world.LinkSets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * After the other checks, gives a healthy cluster one kind of trouble, with a stream open at each member. A member that is stuck
 * while others serve must end its client's stream, and serve again afterwards. No other member may end its stream. The oracle
 * knows only the trouble that it has caused, and what the clients see.
 */
public final class FitnessOracle implements Workload {
  private static final long TROUBLE_NANOS = 14 * SECOND;
  private static final long CALL_PAUSE_NANOS = 500 * MILLI;
  private static final KeySpan MISSING_KEY = KeySpan.of("probe");

  /** The faults that the oracle injects. Each affects one follower, unless its name says otherwise. */
  public enum Trouble {
    FULL_DISK(1),
    HUNG_DISK(11),
    HUNG_STATE_MACHINE(11),
    CUT_FROM_LEADER(7),
    SLOW_DISK(0),
    ALL_DISKS_SLOW(0),
    ALL_FOLLOWERS_FULL(0),
    LONG_COMMAND_ON_ALL(0),
    LEADER_ISOLATED(0),
    ALL_ISOLATED(0);

    /** The time within which the follower must end its client's stream; 0 if it must keep the stream open. */
    private final int seconds;

    Trouble(int seconds) {
      this.seconds = seconds;
    }
  }

  private final StoreRun run;
  private final SimCluster cluster;
  private final SplittableRandom random;

  /** The start time of the latest linearizable read that each member has answered. Filled only while disks are slow. */
  private final Map<SimMember, Long> servedAt = new LinkedHashMap<>();

  public FitnessOracle(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    this.random = run.world().random("fitness");
  }

  @Override
  public void check() {
    check(Trouble.values()[random.nextInt(Trouble.values().length)]);
  }

  /** Blocks until the cluster has recovered. Does nothing in a cluster that can't spare a member. */
  public void check(Trouble trouble) {
    awaitService();
    if (cluster.ledger().committed().voters().size() < 3) {
      return;
    }
    SimMember leader = cluster.leader().orElseThrow();
    servedAt.clear();
    List<SimMember> followers =
        cluster.healthy().stream().filter(member -> !member.equals(leader)).toList();
    SimMember victim = followers.get(random.nextInt(followers.size()));
    Map<SimMember, CallStatus> ended = new LinkedHashMap<>();
    List<SimCall> streams = cluster.healthy().stream().map(member -> open(member, ended)).toList();
    run.find(LeaseOracle.class).ifPresent(leases -> leases.onStall(2 * TROUBLE_NANOS));
    run.world().trace().note(victim.name(), "trouble: " + trouble);
    long start = run.now();
    cause(trouble, victim, leader);
    if (trouble.seconds > 0) {
      writeUntil(leader, start + trouble.seconds * SECOND);
      CallStatus status = ended.remove(victim);
      run.check(
          status != null && Statuses.is(status, KvError.CALL_ABANDONED) && !reads(victim, true),
          "StuckMemberLetsGo",
          "%s keeps its clients after %s; its stream has ended with %s",
          victim,
          trouble,
          status);
      run.reach("stuck member lets its clients go");
    }
    writeUntil(leader, start + TROUBLE_NANOS);
    awaitService();
    run.check(ended.isEmpty(), "FitMemberKeepsClients", "%s has ended %s", trouble, ended);
    streams.forEach(SimCall::cancel);
  }

  private void cause(Trouble trouble, SimMember victim, SimMember leader) {
    List<SimMember> all = cluster.healthy();
    switch (trouble) {
      case FULL_DISK -> victim.disk().fillCopyOnWrite(TROUBLE_NANOS);
      case HUNG_DISK -> {
        victim.disk().stall(TROUBLE_NANOS);
        // Stall the read lane too. A stalled disk still lets each lane finish one task, which
        // suffices to store a small snapshot.
        victim.process().orElseThrow().runtime().stall("balsa-read", TROUBLE_NANOS);
      }
      case HUNG_STATE_MACHINE -> stallApply(victim, TROUBLE_NANOS);
      case CUT_FROM_LEADER -> cut(victim, List.of(leader));
      case SLOW_DISK -> slowDown(List.of(victim));
      case ALL_DISKS_SLOW -> slowDown(all);
      case ALL_FOLLOWERS_FULL ->
          all.stream()
              .filter(member -> !member.equals(leader))
              .forEach(member -> member.disk().fillCopyOnWrite(TROUBLE_NANOS));
      case LONG_COMMAND_ON_ALL ->
          all.forEach(member -> stallApply(member, TROUBLE_NANOS - random.nextLong(4 * SECOND)));
      case LEADER_ISOLATED -> cut(leader, all);
      case ALL_ISOLATED -> all.forEach(member -> cut(member, all));
    }
  }

  private static void stallApply(SimMember member, long nanos) {
    member.process().orElseThrow().runtime().stall("balsa-apply", nanos);
  }

  /**
   * Slows disks down, and measures which members still serve. A slow member is usually not stuck. But it can be: starting a
   * segment and deleting old ones takes a dozen flushes in sequence.
   */
  private void slowDown(List<SimMember> members) {
    for (SimMember member : members) {
      long usual = member.disk().flushNanos();
      member.disk().setFlushNanos(run.electionNanos());
      run.after(TROUBLE_NANOS, () -> member.disk().setFlushNanos(usual));
    }
    for (SimMember member : cluster.healthy()) {
      servedAt.put(member, run.now());
      keepReading(member, clientOf(member), run.now() + TROUBLE_NANOS);
    }
  }

  private void keepReading(SimMember member, SimClient reader, long end) {
    long start = run.now();
    reader.call(
        Rpc.RANGE,
        MISSING_KEY.range().build(),
        Duration.ofNanos(TROUBLE_NANOS),
        reply -> {
          if (reply.isOk()) {
            servedAt.merge(member, start, Math::max);
          }
        });
    if (start < end) {
      run.after(CALL_PAUSE_NANOS, () -> keepReading(member, reader, end));
    }
  }

  /** Returns whether this member has answered no read for the request timeout, while another one has. */
  private boolean wasSeenStuck(SimMember member) {
    long requestTimeout = 5 * SECOND + 2 * run.electionNanos();
    long recently = run.now() - requestTimeout;
    return servedAt.getOrDefault(member, run.now()) < recently
        && servedAt.values().stream().anyMatch(time -> time >= recently);
  }

  private void cut(SimMember member, List<SimMember> others) {
    List<String> names = others.stream().map(SimMember::name).toList();
    run.machines().network().cut(LinkSets.between(List.of(member.name()), names), TROUBLE_NANOS);
  }

  /** Opens a stream. Adds its status to {@code ended} when it ends, unless the member was seen stuck. */
  private SimCall open(SimMember member, Map<SimMember, CallStatus> ended) {
    Consumer<CallStatus> onEnd =
        status -> {
          if (Statuses.is(status, KvError.CALL_ABANDONED) && wasSeenStuck(member)) {
            run.reach("slow disk makes a member stuck");
          } else {
            ended.put(member, status);
          }
        };
    return clientOf(member).open(Rpc.WATCH, Receiver.of(response -> {}, onEnd));
  }

  /** Appends entries that change nothing, because only new entries leave a member behind. */
  private void writeUntil(SimMember member, long end) {
    SimClient writer = clientOf(member);
    while (run.now() < end) {
      writer.call(Rpc.DELETE_RANGE, MISSING_KEY.delete().build(), Duration.ofSeconds(1), r -> {});
      run.sleep(CALL_PAUSE_NANOS);
    }
  }

  private void awaitService() {
    long deadline = run.now() + 30 * SECOND;
    while (!cluster.healthy().stream().allMatch(member -> reads(member, false))
        || cluster.leader().isEmpty()) {
      run.check(run.now() < deadline, "Liveness", "a member doesn't serve again\n%s", cluster);
      run.sleep(200 * MILLI);
    }
  }

  private boolean reads(SimMember member, boolean isSerializable) {
    var request = MISSING_KEY.range().setSerializable(isSerializable).build();
    return run.await(clientOf(member).call(Rpc.RANGE, request)).isOk();
  }

  private SimClient clientOf(SimMember member) {
    return cluster.clients().create("resident").pin(member);
  }
}
