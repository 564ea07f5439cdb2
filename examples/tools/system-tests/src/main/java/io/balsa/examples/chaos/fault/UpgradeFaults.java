package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.fault.Fault.Injection;
import io.balsa.kv.proto.admin.FinalizeUpgradeRequest;
import io.balsa.kv.simulator.upgrade.NextBuild;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Upgrades members to a simulated next release, and downgrades them again. Later restarts use the release that was chosen last.
 * Stateless.
 */
final class UpgradeFaults {
  static final Fault UPGRADE =
      Fault.fault(
              "upgrade",
              "some members go to the next build or back; the fifth time, all finalize it",
              UpgradeFaults::upgrade)
          .exclusive()
          .needing("the store without a planted bug", world -> world.supervisor().canUpgrade());

  private UpgradeFaults() {}

  private static Injection upgrade(FaultContext world, SplittableRandom random) {
    boolean finalizes = world.supervisor().upgrades() >= 4;
    boolean isForward = finalizes || random.nextInt(3) > 0;
    world.supervisor().useNextBuild(isForward);
    List<ClusterMember> members = FaultContext.shuffled(random, world.members());
    List<ClusterMember> chosen =
        finalizes ? members : members.subList(0, 1 + random.nextInt(members.size()));
    for (ClusterMember member : chosen) {
      world.supervisor().kill(member);
      world.restore();
    }
    if (finalizes) {
      var request = FinalizeUpgradeRequest.getDefaultInstance();
      world
          .retries()
          .onAny(
              "finalize the upgrade",
              calls ->
                  calls.admin().finalizeUpgrade(request).getStoreVersion() == NextBuild.VERSION);
    }
    return new Injection(
        chosen.stream().map(ClusterMember::name).toList()
            + (finalizes ? " finalize" : isForward ? " go forward" : " go back"));
  }
}
