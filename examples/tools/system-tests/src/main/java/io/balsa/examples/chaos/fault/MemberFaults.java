package io.balsa.examples.chaos.fault;

import static io.balsa.examples.chaos.fault.Fault.fault;

import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.examples.chaos.fault.Fault.Injector;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.link.LinkConditions;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Membership changes under load. Stateless. */
final class MemberFaults {
  private MemberFaults() {}

  static List<Fault> all() {
    return List.of(
        fault("members", "members are added, promoted, removed and replaced", MemberFaults::change)
            .costingMember(),
        fault(
                "members-power",
                "like members, directly followed by a power failure",
                ProcessFaults.thenPowerFailure(MemberFaults::change))
            .costingMember(),
        fault(
                "resize",
                "the cluster shrinks to one member and grows again, with power failures",
                MemberFaults::resize)
            .exclusive(),
        fault(
                "slow-move",
                "members are replaced by others that receive their data slowly",
                MemberFaults::slowMove)
            .exclusive());
  }

  /** Replaces a running or dead member, adds one (perhaps first as a learner), or removes one. */
  private static Injection change(FaultContext world, SplittableRandom random) {
    if (!world.supervisor().spares().isEmpty() && random.nextBoolean()) {
      return grow(world, random);
    }
    boolean mayShrink = world.members().size() > world.supervisor().initialSize();
    return mayShrink && random.nextBoolean() ? shrink(world, random) : replace(world, random);
  }

  private static Injection grow(FaultContext world, SplittableRandom random) {
    ClusterMember member = FaultContext.any(random, world.supervisor().spares());
    boolean learner = random.nextBoolean();
    world.membership().add(member, learner);
    world.supervisor().join(member);
    if (learner) {
      world.membership().promote(member);
    }
    if (random.nextInt(3) > 0) {
      world.awaitJoin(member, ClusterMember::isHealthy);
    }
    return new Injection("added " + member.name() + (learner ? ", first as a learner" : ""));
  }

  private static Injection shrink(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.replaceable(random);
    String name = world.text(victim);
    world.membership().remove(victim);
    world.forget(victim);
    return new Injection("removed " + name);
  }

  private static Injection replace(FaultContext world, SplittableRandom random) {
    ClusterMember victim = world.replaceable(random);
    String name = world.text(victim);
    boolean dead = random.nextBoolean();
    if (dead) {
      world.supervisor().kill(victim);
    }
    world.replace(victim);
    return new Injection("replaced " + name + (dead ? ", which was dead" : ""));
  }

  /** Shrinks the cluster to one member and grows it again. A cluster of one member grows first. */
  private static Injection resize(FaultContext world, SplittableRandom random) {
    int initial = world.supervisor().initialSize();
    for (int size : List.of(initial == 1 ? 3 : 1, initial)) {
      while (world.members().size() != size) {
        Injector step = world.members().size() > size ? MemberFaults::shrink : MemberFaults::grow;
        boolean isLast = Math.abs(world.members().size() - size) == 1;
        Injection done =
            (isLast || random.nextBoolean() ? ProcessFaults.thenPowerFailure(step) : step)
                .inject(world, random);
        world.log("resize: " + done.what());
        done.heal().run();
        world.restore();
      }
    }
    return new Injection("the members are now " + world.names());
  }

  /** Adds a member behind slow links and removes an old one, up to twice, without waiting for the new member to catch up. */
  private static Injection slowMove(FaultContext world, SplittableRandom random) {
    List<ClusterMember> old = new ArrayList<>(FaultContext.shuffled(random, world.members()));
    ClusterMember first = world.replaceable(random);
    old.remove(first);
    old.add(0, first);
    LinkConditions slow = LinkConditions.throttled(1_024L << random.nextInt(1, 5));
    for (ClusterMember leaving : old.subList(0, Math.min(2, old.size()))) {
      if (world.supervisor().spares().isEmpty()) {
        break;
      }
      ClusterMember joining = FaultContext.any(random, world.supervisor().spares());
      world.names().forEach(name -> world.links().set(name, joining.name(), slow));
      world.membership().add(joining, false);
      world.supervisor().join(joining);
      // At its first start, it compares its flags with the member list.
      world.awaitJoin(joining, FaultContext::answersHttp);
      world.membership().remove(leaving);
      world.forget(leaving);
      world.log("slow-move: added " + joining.name() + ", removed " + leaving.name());
    }
    requireMajorityForWrites(world);
    return new Injection("the members are now " + world.names());
  }

  /** Pauses a majority of the members, the newest ones, and fails if the remaining members still acknowledge a write. */
  private static void requireMajorityForWrites(FaultContext world) {
    List<ClusterMember> members = world.members();
    List<ClusterMember> minority = members.subList(0, (members.size() - 1) / 2);
    List<ClusterMember> majority = members.subList(minority.size(), members.size());
    majority.forEach(member -> member.process().pause());
    world.pause(Duration.ofSeconds(1)); // Signals take effect asynchronously.
    boolean written =
        Await.holds(
            Duration.ofSeconds(3),
            () -> minority.stream().anyMatch(member -> world.writes(member, new byte[0])));
    majority.forEach(member -> member.process().resume());
    if (written) {
      throw new HarnessException(
          "a write was acknowledged while a majority of the voters "
              + world.names()
              + " was paused");
    }
  }
}
