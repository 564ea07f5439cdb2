package io.balsa.kv.simulator.upgrade;

import static io.balsa.raft.testkit.world.World.MILLI;

import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.admin.FinalizeUpgradeRequest;
import io.balsa.kv.proto.admin.FinalizeUpgradeResponse;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * An operator who moves members between this release and the {@link NextBuild}, and finalizes the upgrade. Until the operator has
 * asked for that, no member may have the new version, and every member can go back. The other oracles check the data.
 */
public final class UpgradeWorkload implements Workload {
  private static final String PROPERTY = "UpgradeIsExplicit";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final StoreRun run;
  private final SplittableRandom random;
  private final SimClient client;
  private boolean hasBegun;
  private boolean isWaiting;
  private boolean mayBeFinalized;
  private boolean isFinalized;

  /** The old members because of which the latest premature finalization must fail, unless they are removed meanwhile. */
  private List<SimMember> blockers = List.of();

  public UpgradeWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.client = run.cluster().clients().create("upgrade");
    this.mayBeFinalized = run.enables("new-from-the-start", 10);
    run.machines().setRelease(mayBeFinalized ? NextBuild.VERSION : StoreVersion.FIRST);
  }

  /** Returns whether this run's classes are patched into the {@link NextBuild}, the stand-in for the next release. */
  public static boolean isPossible() {
    return StoreVersion.supported() == NextBuild.VERSION;
  }

  @Override
  public void start() {
    run.every(random.nextLong(100, 700) * MILLI, this::act);
  }

  private void act() {
    if ((isWaiting || isFinalized) && blockers.stream().noneMatch(this::blocksFinalization)) {
      giveUpRollback();
    }
    List<SimMember> running = run.cluster().running();
    run.check(
        mayBeFinalized
            || engines().stream()
                .allMatch(engine ->
                    groupVersion(engine) < NextBuild.VERSION
                        && stateVersion(engine) < NextBuild.VERSION),
        PROPERTY,
        "a member has the new version, although nothing was finalized");
    // Begin the upgrade only after the bootstrap. A cluster that the next build has bootstrapped
    // has no older version to return to.
    hasBegun |= engines().stream().anyMatch(engine -> groupVersion(engine) > 0);
    if (run.phase() != Phase.FAULTS || !hasBegun || isWaiting || isFinalized || running.isEmpty()) {
      return;
    }
    List<SimMember> old = running.stream().filter(member -> !runsNextBuild(member)).toList();
    if (random.nextInt(4) == 0 && !mayBeFinalized) {
      restart(running.get(random.nextInt(running.size())), StoreVersion.FIRST);
    } else if (old.isEmpty()) {
      giveUpRollback();
      finalizeUpgrade();
    } else if (random.nextInt(5) == 0 && old.stream().anyMatch(this::blocksFinalization)) {
      blockers = old.stream().filter(this::blocksFinalization).toList();
      finalizeUpgrade();
    } else {
      restart(old.get(random.nextInt(old.size())), NextBuild.VERSION);
    }
  }

  private void giveUpRollback() {
    run.machines().setRelease(NextBuild.VERSION);
    mayBeFinalized = true;
  }

  private boolean blocksFinalization(SimMember old) {
    return old.release == StoreVersion.FIRST && run.cluster().listedAt(old).isPresent();
  }

  private static boolean runsNextBuild(SimMember member) {
    return member.process().orElseThrow().runtime().release == NextBuild.VERSION;
  }

  private void restart(SimMember member, int release) {
    run.reach(
        release == NextBuild.VERSION
            ? "member upgraded"
            : runsNextBuild(member) ? "member rolled back" : "member restarted");
    member.release = release;
    if (random.nextBoolean()) {
      member.stop();
    } else {
      member.crash();
    }
  }

  private void finalizeUpgrade() {
    isWaiting = true;
    client.moveOn();
    client.call(
        Rpc.FINALIZE_UPGRADE, FinalizeUpgradeRequest.getDefaultInstance(), TIMEOUT, this::onReply);
  }

  private void onReply(Reply<FinalizeUpgradeResponse> reply) {
    isWaiting = false;
    if (reply.isOk() && reply.response().getStoreVersion() == NextBuild.VERSION) {
      isFinalized = true;
      run.reach("upgrade finalized");
    } else if (reply.status().code() == KvError.Code.FAILED_PRECONDITION) {
      run.reach("finalization refused");
    } else if (!reply.isOk()) {
      // The finalization may still take effect, so the operator must not roll back any more.
      giveUpRollback();
    }
  }

  private List<Engine> engines() {
    return run.cluster().running().stream().flatMap(member -> member.engine().stream()).toList();
  }

  private static int groupVersion(Engine engine) {
    return engine.context().node().status().committedMembership().version();
  }

  private static int stateVersion(Engine engine) {
    return engine.context().state().applied().version();
  }

  @Override
  public Optional<String> unsettled() {
    return engines().stream().anyMatch(engine -> stateVersion(engine) < groupVersion(engine))
        ? Optional.of("a member's state lacks the finalized version")
        : Optional.empty();
  }
}
