package io.balsa.kv.simulator.progress;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.world.Link;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.SplittableRandom;

/** A condition that slows the cluster down, but is no reason to fail its clients. */
@FunctionalInterface
interface Hardship {
  /** Begins the condition, which ends by itself after this time. */
  void begin(StoreRun run, SplittableRandom random, long nanos);

  /** Each flush of each member takes 0.5 to 1.5 election timeouts, as on a shared volume that is throttled. */
  static void slowDisks(StoreRun run, SplittableRandom random, long nanos) {
    for (SimMember member : run.cluster().running()) {
      member.disk().slowDown(run.electionNanos() / 2, 3 * run.electionNanos() / 2);
      run.after(nanos, member.disk()::heal);
    }
  }

  /** Most followers receive messages late, or apply entries late. */
  static void lateFollowers(StoreRun run, SplittableRandom random, long nanos) {
    SimMember leader = run.cluster().leader().orElseThrow();
    long election = run.electionNanos();
    for (SimMember follower : run.cluster().running()) {
      if (follower.equals(leader) || random.nextInt(4) == 0) {
        continue;
      }
      if (random.nextBoolean()) {
        // Stay below half an election timeout. After a longer sudden delay, any Raft may elect
        // another leader.
        long delay = random.nextLong(election / 8, election / 2);
        // Delay the messages from all members. Otherwise, the leader would look distant, and would
        // rightly transfer its leadership.
        for (SimMember sender : run.cluster().running()) {
          run.machines().network().delay(new Link(sender.name(), follower.name()), delay, nanos);
        }
      } else {
        SimProcess process = follower.process().orElseThrow().runtime();
        long lag = random.nextLong(election / 2, 2 * election);
        for (long at = 0; at + lag < nanos; at += lag + election / 20) {
          run.after(at, () -> process.stall("balsa-apply", lag));
        }
      }
    }
  }

  /** Makes commands expensive on all members, while many clients keep a backlog of 0.5 to 1.5 election timeouts of work. */
  static void overload(StoreRun run, SplittableRandom random, long nanos) {
    int crowd = 16;
    long commandNanos =
        random.nextLong(run.electionNanos() / 2, 3 * run.electionNanos() / 2) / crowd;
    long endNanos = run.now() + nanos;
    for (SimMember member : run.cluster().running()) {
      MemberProcess process = member.process().orElseThrow();
      process.setCommandNanos(commandNanos);
      run.after(nanos, () -> process.setCommandNanos(0));
    }
    for (int i = 0; i < crowd; i++) {
      writeUntil(run, run.cluster().clients().create("crowd"), endNanos);
    }
  }

  private static void writeUntil(StoreRun run, SimClient client, long endNanos) {
    if (run.now() < endNanos) {
      client.call(
          Rpc.DELETE_RANGE,
          KeySpan.of("crowd").delete().build(),
          SteadyClients.DEADLINE,
          reply -> run.after(run.electionNanos() / 50, () -> writeUntil(run, client, endNanos)));
    }
  }
}
