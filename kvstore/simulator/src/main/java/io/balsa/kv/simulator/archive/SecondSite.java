package io.balsa.kv.simulator.archive;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.api.KvError;
import io.balsa.kv.backup.ArchiveFollower;
import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.ArchivedState;
import io.balsa.kv.backup.FollowedBatch;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.FirstRevision;
import io.balsa.kv.proto.admin.FinalizeUpgradeRequest;
import io.balsa.kv.proto.command.CommandDone;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.simulator.archive.Recording.Content;
import io.balsa.kv.simulator.client.Clients;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.TimelineReader.Interval;
import io.balsa.raft.testkit.world.SimProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/** A cluster of one member that is restored from the archive, or follows it and is promoted. It uses the same bucket. */
final class SecondSite {
  private static final String FOLLOWS = "StandbyFollowsItsSource";
  private static final String BRANCHES = "NewTimeline";

  private final StoreRun run;
  private final ArchiveOracle oracle;
  private final Recording source;
  private final Recording recording = new Recording(this::onStep);
  private final SplittableRandom random;
  private final SimMember machine;
  private final SimClient client;
  private final Site production;
  private final Site self;

  /** The id of the source cluster's archived history, and the index of its last entry that this site has. */
  private String parent = "";

  private long index;
  private boolean isStandby;
  private boolean isFollowing;
  private int followers;
  private boolean hasBranched;

  SecondSite(StoreRun run, ArchiveOracle oracle, Site production) {
    this.run = run;
    this.oracle = oracle;
    this.production = production;
    this.source = production.recording();
    this.random = run.world().random("second site");
    SimMembers site = run.machines().newSite();
    Clients clients = new Clients(run.world(), site::all);
    site.addListener(clients);
    site.addListener(recording);
    this.machine = site.create("second");
    this.client = clients.create("follower");
    this.self = new Site(run, site::all, client, recording);
  }

  /** Blocks until a random moment is restored. The bucket may fail, and the moment may expire meanwhile. */
  private void restore() {
    while (machine.identity().isEmpty()) {
      while (oracle.lag(source, 1).isPresent()) {
        run.sleep(100 * MILLI); // The phases limit this wait.
      }
      parent = source.state.timeline().getId();
      Interval part = oracle.offered(parent).get(oracle.offered(parent).size() - 1);
      index = random.nextLong(part.first().index(), part.last().index() + 1);
      boolean mayFail = run.phase() == Phase.FAULTS;
      var state =
          new ArchivedState(
              oracle.archive, oracle.archive.read(parent), Moment.index(index), point -> {});
      try {
        run.await(machine.restore(state, isStandby));
      } catch (CompletionException e) {
        run.check(
            e.getCause() instanceof IOException && (mayFail || oracle.mayLoseAfter(source, index)),
            ArchiveOracle.RESTORES,
            "%s",
            e);
        run.sleep(200 * MILLI);
      }
    }
    start(ArchiveOracle.URL);
  }

  private void start(String url) {
    List<String> flags = new ArrayList<>(oracle.flags(url));
    flags.addAll(List.of("--client-cert-auth", "--snapshot-catchup-entries=5000"));
    machine.start(flags);
  }

  /** Restores this site as a standby, and starts the processes that feed it from the archive. Blocks during the restore. */
  void startStandby() {
    isStandby = true;
    isFollowing = true;
    restore();
    for (int i = run.clients(random.nextInt(1, 3)); i > 0; i--) {
      run.world().newProcess("follower" + i).spawn(this::follow);
    }
    // Stop following at a random time, so that the standby may never get the source's last
    // revisions.
    run.after(random.nextLong(20 * SECOND), () -> isFollowing = false);
  }

  private void follow() {
    followers++;
    followUntilStopped();
    followers--;
  }

  private void followUntilStopped() {
    send(FollowedChanges.getDefaultInstance()); // The recording begins with the first command.
    while (isFollowing && !hasBranched) {
      StandbyPosition start = recording.state.standby().orElseThrow();
      try (KvStateMachine scratch = Recording.emptyState()) {
        var replay = new ArchiveReplay(oracle.archive.read(parent), scratch, point -> {});
        int commandBytes = random.nextBoolean() ? FollowedBatch.BYTES : 1 << random.nextInt(8, 14);
        var follower = new ArchiveFollower(replay, start, commandBytes, this::send);
        while (isFollowing && random.nextInt(10) > 0) {
          poll(follower);
        }
      } catch (ArchiveException e) {
        run.check(oracle.mayLoseAfter(source, start.getIndex()), FOLLOWS, "%s", e);
        isFollowing = false;
      } catch (SimObjectStore.Unavailable e) {
        run.sleep(200 * MILLI);
      } catch (IOException e) {
        // Accept this error after a storage fault: unless a later head record names them, lost
        // segments look like an archive that ends early.
        boolean hasLostEnd =
            oracle.bucket.wasDisturbed() && String.valueOf(e.getMessage()).contains("ends before");
        run.check(hasLostEnd, FOLLOWS, "%s", e);
        isFollowing = false;
      }
    }
  }

  private void poll(ArchiveFollower follower) throws IOException {
    try {
      follower.poll(run.now() / MILLI);
      run.reach("archive followed");
    } catch (SimObjectStore.Unavailable e) {
      run.reach("poll repeated");
    }
    run.sleep(random.nextLong(SECOND));
  }

  /** Blocks until the standby has the changes or is promoted. Sends a duplicate later. */
  private void send(FollowedChanges changes) {
    if (changes.getStagedCount() > 0) {
      run.reach("archived events staged");
    }
    if (random.nextInt(12) == 0) {
      run.after(random.nextLong(10 * MILLI), this::cutPower);
    }
    for (int attempt = 0; ; attempt++) {
      Reply<CommandDone> reply = run.await(client.call(Rpc.FOLLOW, changes));
      if (reply.isOk() || reply.is(KvError.NOT_STANDBY)) {
        break;
      }
      run.check(attempt < 100, FOLLOWS, "%s", reply);
      if (reply.toString().contains("Finalize the upgrade")) {
        run.reach("standby finalized after its source");
        run.await(client.call(Rpc.FINALIZE_UPGRADE, FinalizeUpgradeRequest.getDefaultInstance()));
      }
      run.sleep(100 * MILLI);
    }
    run.after(
        random.nextLong(2 * SECOND),
        () -> client.call(Rpc.FOLLOW, changes, Duration.ofSeconds(1), reply -> {}));
  }

  /** Blocks until no follower runs. */
  void stopFollowing() {
    isFollowing = false;
    run.awaitNone(() -> Optional.of("a follower runs").filter(any -> followers > 0));
  }

  private void cutPower() {
    machine.losePower();
    machine.restart();
  }

  Optional<String> lag(long dueIndex) {
    isFollowing &= parent.isEmpty() || parent.equals(production.timeline());
    return isFollowing && (index < dueIndex || !machine.isUp())
        ? Optional.of("the standby is at entry " + index)
        : Optional.empty();
  }

  private void onStep() {
    oracle.register(recording);
    Content content = Content.of(recording.state);
    Optional<StandbyPosition> position = recording.state.standby();
    if (position.flatMap(PendingHistory::of).isPresent()) {
      oracle.compareKeys(BRANCHES, recording.state, source.at(index).content().revision());
    } else if (position.isPresent()) {
      index = position.get().getIndex();
      oracle.compareKeys(FOLLOWS, recording.state, content.revision());
      oracle.compare(FOLLOWS, content, source.at(index).content());
    } else if (!hasBranched) {
      hasBranched = true;
      run.check(
          content.compacted() > run.cluster().history().revision(),
          "NoRevisionReused",
          "the second site continues with %s",
          content);
      oracle.compareKeys(BRANCHES, recording.state, source.at(index).content().revision());
    }
  }

  /** Promotes or restores this site. Blocks until it has become the archive's owner, and has archived a write of its own. */
  void takeOver() {
    boolean isDisaster = oracle.isQuick() && random.nextBoolean();
    if (isDisaster) {
      oracle.bucket.cutOff(host -> !host.equals(machine.name()));
      run.sleep(10 * MILLI);
    }
    if (isStandby) {
      send(
          FollowedChanges.newBuilder()
              .setPromoteBump(FirstRevision.ofNewHistory(0, SimProcess.EPOCH_MILLIS))
              .build());
      isFollowing = false;
    } else {
      restore();
    }
    run.after(random.nextLong(SECOND), this::cutPower);
    run.awaitNone(() ->
        Optional.of("no timeline")
            .filter(any -> !hasBranched || List.of("", parent).contains(self.timeline())));
    TimelineRow row = recording.state.timeline();
    oracle.compare(BRANCHES, row.getParent() + " " + row.getBranchIndex(), parent + " " + index);
    self.write("second");
    if (isDisaster) {
      succeedSilentCluster();
    } else if (oracle.isQuick()) {
      rehearse();
    }
    self.claim();
    oracle.awaitArchived(self);
    oracle.compare(BRANCHES, oracle.latest(), Optional.of(self.timeline()));
    if (oracle.isQuick()) {
      awaitComplaint(production, () -> false);
      oracle.compare(BRANCHES, oracle.latest(), Optional.of(self.timeline()));
    }
    run.reach(isStandby ? "archive's standby promoted" : "cluster restored from the archive");
  }

  /**
   * Restarts this site with another backup URL, and blocks until it has claimed that archive. The former archive must then refuse
   * to restore the latest state.
   */
  void moveArchive() {
    run.sleep(SECOND); // The last power failure must be over.
    machine.stop();
    run.awaitNone(() -> Optional.of("the member runs").filter(any -> machine.isUp()));
    start(ArchiveOracle.OTHER_URL);
    self.claim();
    run.sleep(random.nextLong(2 * SECOND));
    oracle.compare(PromiseOracle.PROPERTY, oracle.latest(), Optional.empty());
    run.reach("archive moved");
  }

  /**
   * Runs this site as a trial restore. The production cluster must remain the archive's owner, and must not ask the operator to
   * run {@code backup claim}.
   */
  private void rehearse() {
    awaitComplaint(self, () -> oracle.isMisled(production));
    run.sleep(random.nextLong(2 * oracle.config.proofAgeMax().toNanos()));
    if (oracle.isMisled(production)) {
      return;
    }
    oracle.checkLatest(production);
    run.check(!production.asksForClaim(), "RehearsalIsSafe", "%s", production.error());
    run.reach("rehearsal");
  }

  /**
   * Checks that this site becomes the archive's owner by itself while production is cut off, unless a delayed upload makes
   * production look alive. When production returns, both must report the conflict, and a restore must refuse to choose.
   */
  private void succeedSilentCluster() {
    BooleanSupplier isOwner = () -> oracle.latest().equals(Optional.of(self.timeline()));
    run.awaitNone(() ->
        Optional.of("not the owner: " + self.error())
            .filter(any -> !isOwner.getAsBoolean() && !oracle.isMisled(self)));
    if (!isOwner.getAsBoolean()) {
      oracle.bucket.cutOff(host -> false);
      return;
    }
    run.reach("archive taken over");
    oracle.bucket.cutOff(host -> false);
    awaitComplaint(production, () -> false);
    run.sleep(oracle.config.proofAgeMax().toNanos());
    if (self.asksForClaim()) {
      oracle.compare(PromiseOracle.PROPERTY, oracle.latest(), Optional.empty());
      run.reach("archive contested");
    }
  }

  private void awaitComplaint(Site site, BooleanSupplier isExcused) {
    run.check(
        run.world()
            .await(
                () -> site.asksForClaim() || isExcused.getAsBoolean(),
                2 * oracle.config.proofAgeMax().toNanos() + 5 * SECOND),
        PromiseOracle.PROPERTY,
        "another cluster owns the archive, but this one reports %s",
        site.statuses());
  }
}
