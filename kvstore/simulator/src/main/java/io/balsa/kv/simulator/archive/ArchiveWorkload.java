package io.balsa.kv.simulator.archive;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.model.Entry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/** Archives the cluster throughout the run, and ends with a copy of it, or with a second site that continues its history. */
public final class ArchiveWorkload implements Workload {
  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

  private final StoreRun run;
  private final ArchiveOracle oracle;
  private final Recording recording = new Recording(this::onStep);
  private final Site production;
  private final PromiseOracle promise;
  private final SecondSite site;

  /** The index of the last command before the current phase, which the archive must reach. */
  private long dueIndex;

  public ArchiveWorkload(StoreRun run) {
    this.run = run;
    long shortMillis = run.world().random("retention").nextLong(500, 4000);
    this.oracle =
        new ArchiveOracle(
            run, run.enables("retention", 50) ? shortMillis : Duration.ofDays(7).toMillis());
    run.machines().addBucket(ArchiveOracle.URL, oracle.bucket);
    run.machines().addBucket(ArchiveOracle.OTHER_URL, new SimObjectStore(run, caller -> {}));
    SimCluster cluster = run.cluster();
    this.production =
        new Site(run, cluster::running, cluster.clients().create("backup-operator"), recording);
    this.promise = new PromiseOracle(run, oracle, production);
    this.site = new SecondSite(run, oracle, production);
    cluster.addListener(recording);
  }

  private void onStep() {
    oracle.register(recording);
  }

  @Override
  public List<String> flags() {
    return oracle.flags(ArchiveOracle.URL);
  }

  @Override
  public void start() {
    run.every(200 * MILLI, () -> oracle.check(0));
    run.every(2 * SECOND, () -> oracle.check(1));
    run.every(
        SECOND,
        () -> {
          var _ = promise.check();
        });
    if (run.enables("archive-standby", 50)) {
      run.script("archive-standby", site::startStandby);
    }
    if (oracle.isQuick() && run.enables("lost-objects", 40)) {
      SplittableRandom random = run.world().random("lost objects");
      run.every(random.nextLong(300 * MILLI, 3 * SECOND), oracle.bucket::loseObject);
    }
    List<SimMember> founders = run.cluster().founders();
    if (oracle.isQuick() && founders.size() > 1 && run.enables("missing-mount", 40)) {
      oracle.bucket.unmountOn(founders.get(0).name());
    }
    if (run.enables("corrected-clock", 25)) {
      run.script("corrected-clock", this::setClockWrongForAWhile);
    }
    run.script("backup-operator", this::followAdvice);
  }

  /** Moves the leader's wall clock by up to a day in either direction, and corrects it within seconds. */
  private void setClockWrongForAWhile() {
    SplittableRandom random = run.world().random("corrected clock");
    run.sleep(random.nextLong(2 * SECOND, 15 * SECOND));
    long millis =
        random.nextLong(2 * Entry.SKEW_MILLIS, DAY_MILLIS) * (random.nextBoolean() ? 1 : -1);
    var leader = run.cluster().leader().flatMap(SimMember::process).map(MemberProcess::runtime);
    if (leader.isPresent() && run.phase() == Phase.FAULTS) {
      leader.get().jumpWallClock(millis);
      run.sleep(random.nextLong(5 * SECOND));
      leader.get().jumpWallClock(-millis);
      recording.onClockCorrected();
    }
  }

  /**
   * Once the faults have ended, runs {@code backup claim} whenever the cluster asks for that, as an operator would. The cluster
   * may ask only if its archive was disturbed.
   */
  private void followAdvice() {
    while (run.phase() != Phase.CHECKS) {
      if (run.phase() != Phase.FAULTS && needsClaim()) {
        production.claim();
      }
      run.sleep(3 * SECOND);
    }
  }

  private boolean needsClaim() {
    return oracle.bucket.wasDisturbed() && production.asksForClaim();
  }

  @Override
  public void onPhase(Phase phase) {
    dueIndex = recording.lastIndex();
  }

  @Override
  public Optional<String> unrecovered() {
    return oracle.lag(recording, dueIndex);
  }

  @Override
  public Optional<String> unsettled() {
    return site.lag(dueIndex)
        .or(() -> oracle.bucket.wasDisturbed() ? production.error() : Optional.empty());
  }

  @Override
  public void check() {
    if (oracle.bucket.wasDisturbed()) {
      run.sleep(oracle.config.proofAgeMax().toNanos());
      if (needsClaim()) {
        production.claim();
      }
    }
    long index = recording.lastIndex();
    run.awaitNone(() -> oracle.lag(recording, index).filter(lag -> !oracle.isMisled(production)));
    if (oracle.isMisled(production)) {
      production.claim();
      oracle.awaitArchived(production);
    }
    promise.await();
    if (oracle.isQuick() && run.enables("copied-cluster", 40)) {
      site.stopFollowing(); // Until the fork is noticed, a follower may read the copy's entries.
      CopiedCluster.run(run, oracle, production);
    }
    site.takeOver();
    oracle.check(4);
    if (run.enables("moved-archive", 30)) {
      site.moveArchive();
    }
  }
}
