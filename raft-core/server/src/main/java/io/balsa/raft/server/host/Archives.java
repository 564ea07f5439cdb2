package io.balsa.raft.server.host;

import static io.balsa.raft.server.metadata.Restores.ALL_COMMANDS;

import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.divergence.RestoreCheck;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.metadata.Placement;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupTag;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the groups of a server with their archives, if it has any. Methods block while they read an archive. */
final class Archives {
  private static final Logger log = LoggerFactory.getLogger(Archives.class);
  private static final long RECHECK_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration MOVE_DELAY_MAX = Duration.ofMinutes(10);

  private record Running(String name, RaftNode<?> node, Archiver archiver) {}

  /**
   * How far an archive reaches.
   *
   * @param timeline the one from which a restore reads
   * @param end the last entry of this timeline
   * @param hasMoment whether the archive alone shows that no command up to the restore's moment follows its end
   * @param timelines all that the archive contains
   */
  record Reach(String timeline, LogPoint end, boolean hasMoment, Set<String> timelines) {}

  final ArchiveReads reads;
  final FinalUploads finalUploads;

  private final ServerContext server;
  private final Map<Long, Running> archivers = new ConcurrentHashMap<>();

  /** When the check of its archive last prevented the creation of each group, by the group's name. */
  private final Map<String, Long> refusedAt = new HashMap<>();

  Archives(ServerContext server) {
    this.server = server;
    this.reads = new ArchiveReads(server.runtime());
    this.finalUploads = new FinalUploads(server, this::archiverOf);
  }

  private Optional<Archive> of(String group) {
    return server.settings().archives().map(archives -> archives.apply(group));
  }

  /** Starts an archiver, which uploads while this replica leads and hasn't diverged. It ends when the replica stops. */
  void startArchiver(String name, RaftNode<?> node, DivergenceCheck check) {
    of(name)
        .ifPresent(archive -> {
          node.holdLogAfter(0);
          Archiver archiver =
              Archiver.start(
                  node,
                  archive,
                  server.settings().archiverConfig(),
                  () -> GroupTags.target(node).filter(any -> !check.isQuarantined()),
                  () -> Bytes.EMPTY);
          // Archives a snapshot after a divergence, so that a restore doesn't replay the
          // disputed commands.
          archiver.requireSnapshotFrom(check::disputedAt);
          long id = node.status().group().value();
          Running running = new Running(name, node, archiver);
          archivers.put(id, running);
          var _ = node.stopped().whenComplete((done, failure) -> archivers.remove(id, running));
        });
  }

  /** Returns the archivers of the running replicas. Thread-safe. */
  SortedMap<String, Archiver> archivers() {
    SortedMap<String, Archiver> byName = new TreeMap<>();
    archivers.values().forEach(running -> byName.put(running.name(), running.archiver()));
    return byName;
  }

  private Optional<Archiver> archiverOf(long group) {
    return Optional.ofNullable(archivers.get(group)).map(Running::archiver);
  }

  /**
   * Lets each replica keep the entries that its archive lacks, also a follower, which may have to upload them. A disk that is nearly
   * full ends that, because a full one would stop the groups.
   */
  void holdUnarchivedEntries() {
    if (!archivers.isEmpty()) {
      Disk disk = server.settings().disk();
      Path directory = server.settings().directory();
      boolean isFull = disk.isNearlyFull(directory) || disk.isNearlyFull(directory.resolve("log"));
      for (Running each : archivers.values()) {
        boolean yields = isFull || each.node().isDiskFull();
        each.node().holdLogAfter(yields ? Long.MAX_VALUE : each.archiver().archivedIndex());
      }
    }
  }

  /**
   * Returns whether a move should wait for the archive. A new replica begins with a snapshot, so as the leader, it would lack the
   * entries that await their upload. A move that restores the group's redundancy never waits.
   */
  boolean delaysMove(Metadata metadata, GroupRecord group) {
    return Metadata.hasEverSettled(group)
        && !Placement.targets(group).isEmpty()
        && group.getStopsCount() == 0
        && group.getHoldersList().stream().noneMatch(host -> metadata.host(host).getLeaving())
        && archiverOf(group.getId())
            .map(Archiver::status)
            .filter(status -> status.error().isPresent() && !status.isRefused())
            .filter(
                status -> status.lag().isPositive() && status.lag().compareTo(MOVE_DELAY_MAX) < 0)
            .isPresent();
  }

  /** Adds the failure of a replica's uploads to its report. Thread-safe. */
  void explain(ReplicaReport.Builder report) {
    archiverOf(report.getGroup())
        .map(Archiver::status)
        .filter(Archiver.Status::isActive)
        .flatMap(Archiver.Status::error)
        .ifPresent(report::setArchiveError);
  }

  /** Returns the group's record with the gap that this host's archiver has left, and without one that is past the archive's retention. */
  GroupRecord reportGap(GroupRecord group) {
    Archiver archiver = archiverOf(group.getId()).orElse(null);
    if (archiver == null || !archiver.status().isActive()) {
      return group;
    }
    long oldest =
        server.runtime().currentTimeMillis()
            - server.settings().archiverConfig().retention().toMillis();
    GroupRecord.ArchiveGap known = group.getArchiveGap();
    boolean isCurrent = group.hasArchiveGap() && known.getBeforeMillis() >= oldest;
    Archiver.Gap own = archiver.gap().orElse(null);
    if (own == null || own.before().timeMillis() < Math.max(oldest, known.getBeforeMillis() + 1)) {
      return isCurrent || !group.hasArchiveGap()
          ? group
          : group.toBuilder().clearArchiveGap().build();
    }
    return group.toBuilder()
        .setArchiveGap(
            GroupRecord.ArchiveGap.newBuilder()
                .setAfterMillis(isCurrent ? known.getAfterMillis() : own.after().timeMillis())
                .setBeforeMillis(own.before().timeMillis()))
        .build();
  }

  /**
   * Returns whether a group may be created empty, which requires an empty archive. After a refusal, logs a warning, and returns
   * false for a minute without checking again.
   */
  boolean allowsNewGroup(String name) {
    long now = server.runtime().nanoTime();
    refusedAt.values().removeIf(at -> now - at >= RECHECK_NANOS);
    if (refusedAt.containsKey(name)) {
      return false;
    }
    try {
      requireEmpty(name);
      return true;
    } catch (IllegalStateException | UncheckedIOException e) {
      log.warn("{}: not creating the group {}: {}", server.name(), name, e.getMessage());
      refusedAt.put(name, now);
      return false;
    }
  }

  /**
   * Throws an exception if the group's archive has data. An empty group in place of an archived one would look like a loss of all
   * data.
   */
  void requireEmpty(String name) {
    Optional<Archive> archive = of(name);
    if (archive.isPresent()
        && !read(name, () -> archive.get().through(reads::limit).timelineIds()).isEmpty()) {
      throw new IllegalStateException(
          "the archive already contains "
              + name
              + ". Call RaftAdmin.restoreGroup, or use an empty archive");
    }
  }

  /** Chooses the {@link Timeline} (one log in the archive) from which this request would restore, and reads how far it reaches. */
  Reach reach(AdminRequest.Create restore) {
    String name = restore.getName();
    Archive archive = require(name);
    TimelineReader reader =
        restore.getRestoreTimeline().isEmpty()
            ? read(name, () -> archive.readAt(restore.getRestoreMillis()))
            : archive.read(restore.getRestoreTimeline());
    boolean hasMoment = hasMoment(name, reader, restore.getRestoreMillis());
    return new Reach(
        read(name, reader::head).timeline().id(),
        read(name, reader::end),
        hasMoment,
        read(name, archive::timelineIds));
  }

  /** See {@link Reach#hasMoment}. */
  boolean hasMoment(GroupRecord restored) {
    String name = restored.getName();
    TimelineReader reader = require(name).read(restored.getRestoreTimeline());
    return hasMoment(name, reader, restored.getRestoreMillis());
  }

  /**
   * Checks that no snapshot or log segment that a restore needs is missing. Reads too few objects to notice damage.
   *
   * @return the requested moment, or that of the archive's last entry if it is earlier
   */
  Instant requireRestorable(AdminRequest.Create restore) {
    String name = restore.getName();
    long millis = restore.getRestoreMillis();
    TimelineReader reader = require(name).read(reach(restore).timeline());
    long index =
        read(
            name,
            () ->
                millis == ALL_COMMANDS
                    ? reader.head().end().index()
                    : reader.lastIndex(LogPoint.ofTime(millis)));
    for (TimelineReader.Interval interval : read(name, reader::intervals)) {
      if (interval.first().index() <= index && index <= interval.last().index()) {
        return Instant.ofEpochMilli(Math.min(millis, interval.last().timeMillis()));
      }
    }
    throw new IllegalStateException(
        "the archive of %s is incomplete at this moment. Choose another moment, or check the group's archivers"
            .formatted(name));
  }

  /** Throws an exception if the moment precedes the timeline, or a wrong clock hides it. */
  private static boolean hasMoment(String name, TimelineReader reader, long millis) {
    if (millis == ALL_COMMANDS) {
      return false;
    }
    long provenMillis = read(name, reader::head).provenMillis();
    List<ArchivedObject> snapshots = read(name, reader::snapshots);
    LogTimes.Span span = read(name, () -> reader.locate(millis));
    boolean isEarly =
        span.after().isPresent()
            && span.isResolved()
            && !snapshots.isEmpty()
            && span.after().get().index() <= snapshots.get(0).last().index();
    if (!span.isResolved()) {
      var _ = read(name, () -> reader.lastIndex(millis, span)); // Throws.
    } else if (isEarly) {
      throw new IllegalStateException(
          "the archive of %s doesn't reach back that far: its timeline %s can be restored from %s"
              .formatted(
                  name, reader.id(), Instant.ofEpochMilli(snapshots.get(0).last().timeMillis())));
    }
    return span.after().isPresent()
        || provenMillis >= millis
        || span.before().filter(end -> end.timeMillis() == millis).isPresent();
  }

  private Archive require(String name) {
    return of(name)
        .orElseThrow(() ->
            new IllegalStateException(
                server.name() + " has no archive; see RaftServer.Builder.archive"))
        .through(reads::limit)
        .withReadAhead(server.runtime());
  }

  /** Restores a group from its archive into the empty stores and state machine of its first voter. Returns the last entry. */
  LogPoint restore(
      long cluster,
      GroupRecord group,
      Membership first,
      StateMachine<?> machine,
      LogStore store,
      SnapshotStore snapshots) {
    long millis = group.getRestoreMillis();
    Archive archive = require(group.getName());
    if (!read(group.getName(), archive::timelineIds).contains(group.getRestoreTimeline())) {
      throw new InvalidConfigException(
          server.name()
              + " has another archive than the host that accepted the request. Give all hosts the same one");
    }
    TimelineReader reader = archive.read(group.getRestoreTimeline());
    Timeline parent = read(group.getName(), reader::head).timeline();
    LogPoint moment = millis == ALL_COMMANDS ? LogPoint.LATEST : LogPoint.ofTime(millis);
    GroupTag tag =
        GroupTag.newBuilder().setTimeline(parent.id()).setHistory(parent.history()).build();
    boolean isOwn = read(group.getName(), () -> isWrittenOnlyBy(cluster, archive.ownership()));
    long lastIndex = read(group.getName(), () -> reader.lastIndex(moment));
    Optional<RestoreCheck> check =
        server.checks().watchRestore(group.getName(), machine, lastIndex);
    LogPoint restored =
        read(
            group.getName(),
            () ->
                reader.restoreNode(
                    machine,
                    moment,
                    group.getTimeline(),
                    store,
                    snapshots,
                    GroupId.of(group.getId()),
                    index -> {
                      check.ifPresent(RestoreCheck::requireAgreement);
                      return first.withData(
                          GroupTags.data(
                              GroupTags.branch(tag, group.getTimeline(), index).toBuilder()
                                  .setSucceeds(isOwn)
                                  .build()));
                    }));
    log.info(
        "{}: restored {} to entry {} of {}",
        server.name(),
        group.getName(),
        restored.index(),
        Instant.ofEpochMilli(restored.timeMillis()));
    return restored;
  }

  private static boolean isWrittenOnlyBy(long cluster, Ownership archive) throws IOException {
    for (String id : archive.timelines()) {
      boolean mayLive =
          List.of(Ownership.Role.OWNER, Ownership.Role.CANDIDATE).contains(archive.role(id));
      if (mayLive && archive.head(id).filter(head -> head.cluster() == cluster).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private interface Read<T> {
    T run() throws IOException;
  }

  private static <T> T read(String name, Read<T> read) {
    try {
      return read.run();
    } catch (IOException e) {
      throw new UncheckedIOException("the archive of " + name + ": " + e.getMessage(), e);
    }
  }
}
