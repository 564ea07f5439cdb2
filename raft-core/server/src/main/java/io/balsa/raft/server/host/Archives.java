package io.balsa.raft.server.host;

import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchivedObject;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.LogTimes;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.server.divergence.DivergenceCheck;
import io.balsa.raft.server.divergence.RestoreCheck;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupTag;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

  /** The timestamp with which a restore request asks for the archive's latest state. */
  private static final long ALL_COMMANDS = LogPoint.LATEST.timeMillis();

  final ArchiveReads reads;

  private final ServerContext server;
  private final Map<String, Archiver> archivers = new ConcurrentHashMap<>();

  /** When the check of its archive last prevented the creation of each group, by the group's name. */
  private final Map<String, Long> refusedAt = new HashMap<>();

  Archives(ServerContext server) {
    this.server = server;
    this.reads = new ArchiveReads(server.runtime());
  }

  private Optional<Archive> of(String group) {
    return server.settings().archives().map(archives -> archives.apply(group));
  }

  /** Starts an archiver, which uploads while this replica leads and hasn't diverged. It ends when the replica stops. */
  void startArchiver(String name, RaftNode<?> node, DivergenceCheck check) {
    of(name)
        .ifPresent(archive -> {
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
          archivers.put(name, archiver);
          var _ = node.stopped().whenComplete((done, failure) -> archivers.remove(name, archiver));
        });
  }

  /** Returns the archivers of the running replicas. Thread-safe. */
  SortedMap<String, Archiver> archivers() {
    return new TreeMap<>(archivers);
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

  /** Returns the id of the {@link Timeline} (one log in the archive) from which this request would restore. */
  String timeline(AdminRequest.Create restore) {
    String name = restore.getName();
    Archive archive = require(name);
    TimelineReader reader =
        restore.getRestoreTimeline().isEmpty()
            ? read(name, () -> archive.readAt(restore.getRestoreMillis()))
            : archive.read(restore.getRestoreTimeline());
    if (restore.getRestoreMillis() != ALL_COMMANDS) {
      requireMoment(name, reader, restore.getRestoreMillis());
    }
    return read(name, reader::head).timeline().id();
  }

  /**
   * Checks that no snapshot or log segment that a restore needs is missing. Reads too few objects to notice damage.
   *
   * @return the requested moment, or that of the archive's last entry if it is earlier
   */
  Instant requireRestorable(AdminRequest.Create restore) {
    String name = restore.getName();
    long millis = restore.getRestoreMillis();
    TimelineReader reader = require(name).read(timeline(restore));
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

  private static void requireMoment(String name, TimelineReader reader, long millis) {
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
  }

  private Archive require(String name) {
    return of(name)
        .orElseThrow(() ->
            new IllegalStateException(
                server.name() + " has no archive; see RaftServer.Builder.archive"))
        .through(reads::limit)
        .withReadAhead(server.runtime());
  }

  /** Restores a group from its archive into the empty stores and state machine of its first voter. */
  void restore(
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
