package io.balsa.kv.simulator.careless;

import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Empties or damages the disks of any members, or rolls them back to images of different ages (decision 85). After each mistake, all
 * answers must come from {@link OneHistory}, and all members must serve again, if necessary after {@link Remedies}.
 */
final class DataLosses {
  /** The number of operator mistakes in a run. Only two, because a member refuses a third repair within ten minutes. */
  private static final int MISTAKES = 2;

  private static final int[] SIZES = {1, 2, 3, 3, 3, 3, 3, 5};

  /** The election timeouts within which two quorums of different memberships must have noticed each other. */
  private static final int CONTACT_TIMEOUTS = 15;

  private enum Loss {
    EMPTIED,
    DAMAGED_STATE,
    DAMAGED_LOG,
    ROLLED_BACK
  }

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimMembers site;
  private final List<SimMember> members = new ArrayList<>();
  private final List<Map<SimMember, MemoryDisk>> images = new ArrayList<>();
  private final Supervisor supervisor;
  private final OneHistory history;
  private final Remedies remedies;

  DataLosses(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.site = run.machines().newSite();
    this.supervisor = new Supervisor(run, site, members);
    this.history = new OneHistory(run, members);
    this.remedies = new Remedies(run, members, supervisor, history);
  }

  /** Blocks until the cluster has recovered from all mistakes. */
  void run() {
    run.every(run.electionNanos() / 2, history::call);
    found(SIZES[random.nextInt(SIZES.length)]);
    for (int mistake = 0; mistake < MISTAKES; mistake++) {
      takeImages();
      takeImages();
      long cluster = cluster();
      makeMistake();
      if (cluster() != cluster) {
        images.clear(); // Relocations mounts the directories of other clusters.
      }
    }
    supervisor.kill(members);
  }

  /**
   * Bootstraps the cluster. Sometimes starts with fewer members and adds the rest, so that the early disk images form a quorum of
   * their own.
   */
  private void found(int size) {
    int founders = random.nextInt(5) == 0 ? Math.max(1, size - 2) : size;
    IntStream.range(0, founders).forEach(n -> newMember());
    supervisor.start(members);
    remedies.awaitService(List.of());
    if (founders < size || random.nextBoolean()) {
      supervisor.declareExisting();
    }
    while (members.size() < size) {
      takeImages();
      newMember();
      supervisor.add(members.get(members.size() - 1), members.get(0));
      supervisor.start(members);
      remedies.awaitService(List.of());
    }
  }

  private void newMember() {
    SimMember member = site.create("c" + (members.size() + 1));
    members.add(member);
    if (random.nextBoolean()) {
      supervisor.allowRefill(member);
    }
  }

  /**
   * Copies the disks of all members. Sometimes kills the members first, so that a rollback to these images uses the next term a
   * second time.
   */
  private void takeImages() {
    if (random.nextBoolean()) {
      supervisor.kill(members);
    }
    images.add(
        members.stream()
            .collect(Collectors.toMap(member -> member, member -> member.disk().copy())));
    supervisor.start(members);
    remedies.awaitService(List.of());
    pause(2);
  }

  /**
   * Empties, damages or rolls back some members' disks. The other members may be down meanwhile, so that the victims can commit a
   * diverging history.
   */
  private void makeMistake() {
    Map<SimMember, Loss> losses = chooseLosses();
    List<SimMember> victims = List.copyOf(losses.keySet());
    List<SimMember> down = random.nextBoolean() ? victims : members;
    if (losses.containsValue(Loss.DAMAGED_STATE)) {
      supervisor.stop(down);
    } else {
      supervisor.kill(down);
    }
    pause(2);

    run.world().trace().note("careless", losses + ", while " + down + " are down");
    losses.forEach(this::inflict);
    boolean isMinority = 2 * victims.size() < members.size();
    boolean isRollback = losses.containsValue(Loss.ROLLED_BACK);
    boolean maySplit = isRollback && images.get(0).size() < members.size();
    // Only while no member with intact data runs.
    boolean mayFoundAgain =
        !supervisor.isExisting()
            && down.size() == members.size()
            && 2 * Collections.frequency(losses.values(), Loss.EMPTIED) > members.size();
    long aloneNanos = random.nextLong(6 * run.electionNanos());
    if (maySplit) {
      history.excuseUntil(run.now() + aloneNanos + CONTACT_TIMEOUTS * run.electionNanos());
    } else if (isRollback || mayFoundAgain) {
      history.excuseUntil(run.now());
    }

    supervisor.start(victims);
    run.sleep(aloneNanos);
    supervisor.start(members);
    remedies.awaitService(isMinority && !maySplit ? List.of() : List.of(imageOf(members.get(0))));
  }

  private Map<SimMember, Loss> chooseLosses() {
    Loss common = random.nextBoolean() ? Loss.ROLLED_BACK : anyLoss();
    boolean isMixed = random.nextInt(4) == 0;
    Map<SimMember, Loss> losses = new LinkedHashMap<>();
    for (int count = 1 + random.nextInt(members.size()); losses.size() < count; ) {
      losses.put(members.get(random.nextInt(members.size())), isMixed ? anyLoss() : common);
    }
    return losses;
  }

  private Loss anyLoss() {
    return Loss.values()[random.nextInt(Loss.values().length)];
  }

  private void inflict(SimMember victim, Loss loss) {
    run.reach(loss.name());
    switch (loss) {
      case EMPTIED -> victim.wipe();
      case DAMAGED_STATE -> victim.damageState();
      case DAMAGED_LOG -> victim.damageLog();
      case ROLLED_BACK -> victim.disk().restore(imageOf(victim));
    }
  }

  private MemoryDisk imageOf(SimMember member) {
    List<MemoryDisk> own =
        images.stream().flatMap(image -> Stream.ofNullable(image.get(member))).toList();
    return own.get(random.nextInt(own.size()));
  }

  private long cluster() {
    return OneHistory.context(members.get(0)).node().identity().cluster();
  }

  private void pause(int electionsMax) {
    run.sleep(random.nextLong(electionsMax * run.electionNanos()));
  }
}
