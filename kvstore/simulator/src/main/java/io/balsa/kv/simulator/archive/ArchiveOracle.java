package io.balsa.kv.simulator.archive;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.simulator.archive.Recording.Content;
import io.balsa.kv.simulator.archive.Recording.Step;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.archive.TimelineReader.Interval;
import io.balsa.raft.model.Entry;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Checks that the restorable moments of the archive match what the clusters have applied, and that none disappears before it
 * expires.
 */
final class ArchiveOracle {
  static final String RESTORES = "RestoreEqualsHistory";
  static final String URL = "file:///archive";
  static final String OTHER_URL = "file:///other";

  private final StoreRun run;
  private final SplittableRandom random;
  private final long retentionMillis;
  private final Map<String, Recording> timelines = new LinkedHashMap<>();
  private final Map<String, List<Interval>> offered = new HashMap<>();
  private final Map<Step, Long> appliedNanos = new HashMap<>();
  final SimObjectStore bucket;
  final Archive archive;
  final ArchiverConfig config;

  /** Whether a copy of the cluster may have written entries that the original hasn't noticed yet. */
  private boolean isContested;

  private boolean hasBeenContested;

  /** The retention cutoff according to the fastest clock of any process. Earlier moments may have been deleted. */
  private long cutoffMillis;

  ArchiveOracle(StoreRun run, long retentionMillis) {
    this.run = run;
    this.random = run.world().random("moments");
    this.retentionMillis = retentionMillis;
    this.bucket = new SimObjectStore(run, this::onCall);
    this.archive = new Archive(bucket, Optional.empty());
    this.config = run.machines().archiverConfig();
  }

  /** Returns whether the seed has shortened the archiver's intervals so much that a run can wait for several of them. */
  boolean isQuick() {
    return config.uploadInterval().toMillis() <= 100;
  }

  void setContested(boolean mayBe) {
    isContested = mayBe;
    hasBeenContested = true;
  }

  /** Returns the id of the archived history (timeline) that a restore without options uses; empty if that restore is refused. */
  Optional<String> latest() {
    try {
      return Optional.of(ArchivedRevisions.requireUnmoved(archive.readLatest()).id());
    } catch (IOException refusal) {
      return Optional.empty();
    }
  }

  /** Returns the location to which the archive says that the cluster has moved. */
  Optional<String> movedTo(Site site) {
    try {
      return archive.read(site.timeline()).movedTo();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Blocks until the cluster's current state can be restored from the archive. */
  void awaitArchived(Site site) {
    long index = site.recording().lastIndex();
    run.awaitNone(() -> lag(site.recording(), index).map(lag -> lag + "; " + site.error()));
  }

  /**
   * Returns whether the cluster asks the operator to run {@code backup claim}, because a delayed upload has made the archive's
   * previous owner look alive (decision 78).
   */
  boolean isMisled(Site site) {
    return bucket.hasLateHeartbeat() && site.asksForClaim();
  }

  /** Requires that a restore without options would use this cluster's archived history, or refuse to choose one. */
  void checkLatest(Site site) {
    compare(PromiseOracle.PROPERTY, latest().orElse(site.timeline()), site.timeline());
  }

  private void onCall(SimProcess caller) {
    cutoffMillis = Math.max(cutoffMillis, caller.currentTimeMillis() - retentionMillis);
    for (Recording cluster : timelines.values()) {
      Optional.ofNullable(cluster.members.get(caller))
          .ifPresent(member -> noteCompaction(cluster, member));
    }
  }

  private void noteCompaction(Recording cluster, MemberContext member) {
    NodeStatus node = member.node().status();
    String timeline = member.state().timeline().getId();
    long compacted = node.firstIndex() - 1;
    try {
      // If the log was compacted beyond the archived entries, the archiver may skip everything up
      // to its current state.
      boolean isBehind =
          compacted > 0
              && !timeline.isEmpty()
              && archive.read(timeline).segments(compacted - 1).isEmpty();
      cluster.compactedIndex =
          Math.max(cluster.compactedIndex, isBehind ? node.lastIndex() : compacted);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  List<String> flags(String url) {
    return List.of(
        "--balsa-backup-url=" + url, "--balsa-backup-retention=" + retentionMillis + "ms");
  }

  /**
   * Records which archived history (timeline) the cluster writes, and checks its latest timestamp. A restored cluster carries its
   * parent's timeline id until it begins its own.
   */
  void register(Recording cluster) {
    String id = cluster.state.timeline().getId();
    if (!id.isEmpty()) {
      timelines.putIfAbsent(id, cluster);
    }
    Step step = cluster.at(cluster.lastIndex());
    appliedNanos.putIfAbsent(step, run.now());
    long nowMillis = SimProcess.EPOCH_MILLIS + run.now() / World.MILLI;
    run.check(
        !step.isTimely() || step.timeMillis() - nowMillis <= Entry.SKEW_MILLIS,
        "TimeRecovers",
        "a leader with the right time of %d has appended %s",
        nowMillis,
        step);
  }

  /** Returns the restorable intervals of one of the archive's histories, as of the last check. */
  List<Interval> offered(String timeline) {
    return offered.getOrDefault(timeline, List.of());
  }

  Optional<String> lag(Recording cluster, long index) {
    String id = cluster.state.timeline().getId();
    return cluster.equals(timelines.get(id))
            && offered(id).stream().anyMatch(part -> part.last().index() >= index)
        ? Optional.empty()
        : Optional.of(
            "the cluster has no timeline of its own with entry " + index + ": " + offered(id));
  }

  /**
   * Returns whether the archive may lack the entries after this index because of a storage fault, a log compaction or the
   * retention.
   */
  boolean mayLoseAfter(Recording cluster, long index) {
    Step step = cluster.at(index);
    return bucket.wasDisturbed()
        || step.index() < cluster.compactedIndex
        || step.timeMillis() <= cutoffMillis;
  }

  /** For each history in the archive, checks the listed restorable intervals, and test-restores this many random moments. */
  void check(int moments) {
    for (String id : isContested ? List.<String>of() : timelines.keySet()) {
      try {
        TimelineReader reader = archive.read(id);
        List<Interval> parts = new ArrayList<>(reader.intervals());
        // Ignore expired intervals: a delayed upload can bring a part of one back.
        while (parts.size() > 1 && parts.get(1).first().timeMillis() <= cutoffMillis) {
          parts.remove(0);
        }
        if (!bucket.wasDisturbed() && !hasBeenContested && !isRehearsal(id)) {
          checkListing(Objects.requireNonNull(timelines.get(id)), offered(id), parts);
        }
        offered.put(id, parts);
        for (int i = 0; i < moments && !parts.isEmpty() && !bucket.hasUnnoticedDamage(); i++) {
          checkRestore(reader, parts.get(random.nextInt(parts.size())));
        }
      } catch (IOException e) {
        throw run.violation(RESTORES, "%s is offered, but %s", offered(id), e);
      }
    }
  }

  /**
   * Returns whether the timeline is that of a trial restore. The archive's owner deletes such a timeline completely once it has
   * expired.
   */
  private boolean isRehearsal(String id) throws IOException {
    return timelines.size() > 1 && archive.ownership().role(id) == Ownership.Role.REHEARSAL;
  }

  private void checkListing(Recording cluster, List<Interval> before, List<Interval> now) {
    for (Interval old : before) {
      LogPoint start =
          now.stream()
              .filter(part -> part.last().index() >= old.last().index())
              .map(Interval::first)
              .findFirst()
              .orElse(LogPoint.LATEST);
      if (start.index() > old.first().index()) {
        run.reach("archive expired");
        // Also accept an expiry by the true age. After a clock has stepped back, the timestamps
        // don't show it.
        long age = run.now() - Objects.requireNonNull(appliedNanos.get(cluster.at(start.index())));
        boolean isOld = !start.equals(LogPoint.LATEST) && age >= retentionMillis * World.MILLI;
        boolean hasExpired = isOld || start.timeMillis() <= cutoffMillis;
        run.check(hasExpired, "RetentionHolds", "%s has become %s", before, now);
      }
    }
    // Each gap needs a cause. Skip a gap before an interval that is only a snapshot, because the
    // segments before it may still be uploading.
    for (int i = 1; i < now.size(); i++) {
      if (now.get(i).last().index() > now.get(i).first().index()) {
        run.reach("archive with a gap");
        run.check(
            now.get(i - 1).last().index() < cluster.compactedIndex,
            "NoGapWithoutCause",
            "%s, but no compaction explains a gap after entry %d",
            now,
            cluster.compactedIndex);
      }
    }
  }

  private void checkRestore(TimelineReader reader, Interval part) throws IOException {
    Recording cluster = Objects.requireNonNull(timelines.get(reader.id()));
    long index = random.nextLong(part.first().index(), part.last().index() + 1);
    Step step = cluster.at(index);
    try (KvStateMachine state = Recording.emptyState()) {
      ArchiveReplay replay = new ArchiveReplay(reader, state, point -> {});
      if (random.nextInt(3) == 0) {
        replay.restore(Moment.revision(step.content().revision()));
        compare(RESTORES, replay.revision(), step.content().revision());
        step = cluster.at(replay.position().index());
      } else if (random.nextBoolean()
          && isInside(step, part)
          && tryRestore(replay, cluster, step)) {
        step = cluster.at(replay.position().index());
      } else {
        replay.restore(Moment.index(index));
      }
      compare(RESTORES, Content.of(state), step.content());
      compare(RESTORES, Checkpoint.of(state).hash(), step.hash());
      if (replay.revision() <= run.cluster().history().revision()) {
        compareKeys(RESTORES, state, replay.revision());
      }
      run.reach("moment restored");
    }
  }

  private static boolean isInside(Step step, Interval part) {
    return step.isTimely()
        && step.index() > part.first().index()
        && step.timeMillis() < part.last().timeMillis();
  }

  /**
   * Restores to the timestamp of a recorded command, and checks the result. Returns false if the restore is refused, which only a
   * wrong clock excuses. Nothing excuses restoring another moment.
   */
  private boolean tryRestore(ArchiveReplay replay, Recording cluster, Step wanted)
      throws IOException {
    try {
      replay.restore(Moment.time(wanted.timeMillis()));
    } catch (IOException e) {
      if (!cluster.hadWrongClock()) {
        throw e;
      }
      run.reach("time refused");
      return false;
    }
    for (Step step : cluster.steps()) {
      boolean isRestored = step.index() <= replay.position().index();
      run.check(
          !step.isTimely()
              || isRestored == (step.timeMillis() <= wanted.timeMillis())
              || (isRestored && wasAppliedBefore(step, wanted.timeMillis())),
          RESTORES,
          "the time %d is restored as %s, although there is %s",
          wanted.timeMillis(),
          replay,
          step);
    }
    return true;
  }

  /**
   * Returns whether the command truly preceded this time. Its timestamp can be later, because a leader keeps the log's time if its
   * predecessor's clock was ahead by less than {@link Entry#SKEW_MILLIS}.
   */
  private boolean wasAppliedBefore(Step step, long millis) {
    Long nanos = appliedNanos.get(step);
    return nanos != null && SimProcess.EPOCH_MILLIS + nanos / World.MILLI < millis;
  }

  /** Compares the current keys with a revision of the run's cluster. */
  void compareKeys(String property, KvStateMachine state, long revision) {
    KeySpan all = KeySpan.ofPrefix("");
    try (ReadView view = state.view()) {
      compare(
          property,
          view.range(all.range().build()).getKvsList(),
          run.cluster().history().range(all.key(), all.end(), revision));
    }
  }

  void compare(String property, Object found, Object expected) {
    run.check(found.equals(expected), property, "found %s instead of %s", found, expected);
  }
}
