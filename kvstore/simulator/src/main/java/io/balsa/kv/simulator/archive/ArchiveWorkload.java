package io.balsa.kv.simulator.archive;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Archives the cluster throughout the run, and ends with a second site that continues its history. */
public final class ArchiveWorkload implements Workload {
  private final StoreRun run;
  private final ArchiveOracle oracle;
  private final Recording recording = new Recording(this::onStep);
  private final SecondSite site;

  /** The last command before the current phase. */
  private long dueIndex;

  public ArchiveWorkload(StoreRun run) {
    this.run = run;
    long shortMillis = run.world().random("retention").nextLong(500, 4000);
    this.oracle =
        new ArchiveOracle(
            run, run.enables("retention", 50) ? shortMillis : Duration.ofDays(7).toMillis());
    this.site = new SecondSite(run, oracle, recording);
    run.machines().setBucket(oracle.bucket);
    run.cluster().addListener(recording);
  }

  private void onStep() {
    oracle.register(recording);
  }

  @Override
  public List<String> flags() {
    return oracle.flags();
  }

  @Override
  public void start() {
    run.every(200 * MILLI, () -> oracle.check(0));
    run.every(2 * SECOND, () -> oracle.check(1));
    if (run.enables("archive-standby", 50)) {
      run.script("archive-standby", site::startStandby);
    }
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
    return site.lag(dueIndex);
  }

  @Override
  public void check() {
    run.awaitNone(this::unrecovered);
    site.takeOver();
    oracle.check(4);
  }
}
