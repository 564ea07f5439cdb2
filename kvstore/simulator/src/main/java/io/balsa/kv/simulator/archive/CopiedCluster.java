package io.balsa.kv.simulator.archive;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.simulator.client.Clients;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Starts copies of all members' disks in another network, with the same or another archive, while the original runs. */
final class CopiedCluster {
  private CopiedCluster() {}

  /** Blocks until the copy is gone, and the original archives again. */
  static void run(StoreRun run, ArchiveOracle oracle, Site original) {
    SplittableRandom random = run.world().random("copied cluster");
    SimMembers machines = run.machines().newSite();
    Clients clients = new Clients(run.world(), machines::all);
    machines.addListener(clients);
    Site copy = new Site(run, machines::all, clients.create("copy"), original.recording());
    List<SimMember> members = run.cluster().running();
    members.forEach(member -> machines.create(member.name()).copyDiskFrom(member));
    if (random.nextBoolean()) {
      original.write("before the copy starts");
      oracle.awaitArchived(original);
    }
    oracle.setContested(true);
    boolean hasOwnArchive = random.nextInt(4) == 0;
    List<String> flags =
        new ArrayList<>(oracle.flags(hasOwnArchive ? ArchiveOracle.OTHER_URL : ArchiveOracle.URL));
    flags.addAll(List.of("--client-cert-auth", "--initial-cluster-state=existing"));
    machines.all().forEach(machine -> machine.start(flags));
    boolean isReady =
        run.world().await(() -> machines.all().stream().anyMatch(SimMember::isReady), 10 * SECOND);
    if (hasOwnArchive && isReady) {
      copy.claim();
    }
    for (int writes = random.nextInt(6); writes > 0; writes--) {
      (random.nextBoolean() ? copy : original).write("during the copy");
      run.sleep(random.nextLong(500 * MILLI));
    }
    machines.all().forEach(SimMember::losePower);
    if (random.nextBoolean()) {
      original.write("after the copy");
    }
    run.sleep(oracle.config.proofAgeMax().toNanos());
    oracle.setContested(false);
    oracle.check(4);
    if (hasOwnArchive && !oracle.bucket.wasDisturbed()) {
      oracle.compare(PromiseOracle.PROPERTY, oracle.movedTo(original), Optional.empty());
      run.reach("copy with its own archive");
    } else if (original.asksForClaim()) {
      run.reach("timeline forked");
      original.claim();
    } else {
      run.reach("stale copy refused");
    }
    oracle.awaitArchived(original);
    oracle.checkLatest(original);
  }
}
