package io.balsa.kv.simulator;

import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.admin.FinalizeUpgradeRequest;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.oracle.ExitOracle;
import io.balsa.kv.simulator.oracle.LivenessOracle;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.upgrade.NextBuild;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.WorldRunner;
import io.balsa.raft.testkit.world.World;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * A script for the {@link NextBuild}: the last member with the old build is paused, and removed. The upgrade is finalized before it
 * resumes, so that it receives both entries at once.
 */
final class LeftOutMember extends WorldRunner {
  @Override
  protected Optional<Finding> run(World world, RunScope scope) {
    return findFailure(world, scope, 0, () -> script(world, scope));
  }

  private static void script(World world, RunScope scope) {
    StoreRun run = new StoreRun(world, scope);
    SimCluster cluster = run.cluster();
    run.machines().keepUsualPace();
    run.machines().setRelease(StoreVersion.FIRST);
    run.add(new ExitOracle(run));
    run.add(new LivenessOracle(run));
    run.execute();
    List<SimMember> members = cluster.members();
    run.check(members.size() > 1, "Script", "the seed must choose several members");

    SimMember old = members.getLast();
    run.machines().setRelease(NextBuild.VERSION);
    old.release = StoreVersion.FIRST;
    members.forEach(SimMember::crash);
    cluster.startAfter(old, 600 * SECOND);
    await(run, "a leader", () -> cluster.leader().isPresent());
    cluster.startAfter(old, 0);
    await(run, "all members", () -> members.stream().allMatch(SimMember::isReady));
    await(
        run,
        "the recorded versions",
        () ->
            cluster
                .ledger()
                .committed()
                .olderThan(NextBuild.VERSION)
                .equals(Set.of(cluster.id(old).orElseThrow())));
    run.sleep(10 * SECOND); // The store refuses a removal soon after a member has connected.

    MemberProcess process = old.process().orElseThrow();
    SimClient client = cluster.clients().create("operator").pin(cluster.leader().orElseThrow());
    long id = cluster.listedAt(old).orElseThrow().getID();
    run.check(
        cluster.ledger().tryRequestRemoval(cluster.id(old).orElseThrow()), "Script", "no removal");
    process.runtime().pause(600 * SECOND);
    run.served(client, Rpc.MEMBER_REMOVE, MemberRemoveRequest.newBuilder().setID(id).build());
    run.served(client, Rpc.FINALIZE_UPGRADE, FinalizeUpgradeRequest.getDefaultInstance());
    process.runtime().resume();
    await(run, "the exit", () -> process.exited().isDone());
  }

  private static void await(StoreRun run, String what, BooleanSupplier condition) {
    run.awaitNone(
        () -> condition.getAsBoolean() ? Optional.empty() : Optional.of("waiting for " + what));
  }
}
