package io.balsa.raft.archive;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.archive.ObjectCodec.Manifest;
import io.balsa.raft.fileset.FileTable;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotParts;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.io.EOFException;
import java.io.IOException;
import java.io.StreamCorruptedException;
import java.io.UTFDataFormatException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and restores one timeline. Thread-safe. Methods block while they read, and call a state machine on the calling
 * thread. After an exception, discard the state machine's state.
 */
@Internal
public final class TimelineReader {
  private static final Logger logger = LoggerFactory.getLogger(TimelineReader.class);

  final Archive archive;
  final ObjectNames names;

  /** Restorable moments: a snapshot, and the entries that follow it without a gap. */
  public record Interval(LogPoint first, LogPoint last) {}

  TimelineReader(Archive archive, ObjectNames names) {
    this.archive = archive;
    this.names = names;
  }

  public String id() {
    return names.id();
  }

  public TimelineHead head() throws IOException {
    return archive.get(names.head(), ObjectCodec::head);
  }

  /**
   * Reads the record of how far this timeline was uploaded; empty if it is missing or damaged. Fails if the encryption key is
   * wrong.
   */
  Optional<TimelineHead> intactHead() throws IOException {
    Optional<Bytes> object =
        archive.store.get(names.head()).filter(found -> Envelope.isIntact(names.head(), found));
    return object.isEmpty()
        ? Optional.empty()
        : Optional.of(archive.decode(names.head(), object.get(), ObjectCodec::head));
  }

  /** Returns the location in which the timeline's group has continued, if it is {@linkplain Archive#markMoved marked}. */
  public Optional<String> movedTo() throws IOException {
    Optional<Bytes> object = archive.store.get(names.move());
    if (object.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        Envelope.isIntact(names.move(), object.get())
            ? Envelope.PLAIN.open(names.move(), object.get()).toUtf8().replaceAll("\\p{C}", "?")
            : "another location");
  }

  /** Returns the last entry that was uploaded, even if it can't be restored. */
  public LogPoint end() throws IOException {
    LogPoint recorded = intactHead().map(TimelineHead::end).orElse(new LogPoint(0, 0));
    Runs runs = new Runs();
    forEachSegment(recorded.index(), runs::add);
    return runs.lastOr(recorded);
  }

  /** Lists the snapshots, the oldest first. */
  public List<ArchivedObject> snapshots() throws IOException {
    return list(ObjectNames.SNAPSHOTS);
  }

  List<ArchivedObject> list(String kind) throws IOException {
    return ObjectNames.parse(Listing.all(archive.store, names.prefix(kind)));
  }

  /** Lists the first segments that end after an index, in the order of their ends. Segments can overlap. */
  public List<ArchivedObject> segments(long afterIndex) throws IOException {
    return nextSegments(listSegments(afterIndex));
  }

  Listing listSegments(long afterIndex) {
    return new Listing(
        archive.store,
        names.prefix(ObjectNames.LOG),
        names.prefix(ObjectNames.LOG, afterIndex + 1));
  }

  /** Returns the segments of the listing's next page that has any. An empty result means that the listing has ended. */
  static List<ArchivedObject> nextSegments(Listing listing) throws IOException {
    List<String> page = listing.next();
    List<ArchivedObject> segments = ObjectNames.parse(page);
    return segments.isEmpty() && !page.isEmpty() ? nextSegments(listing) : segments;
  }

  /** Returns the restorable moments in order. Notices missing and contradicting objects, but reads too few to notice damage. */
  public List<Interval> intervals() throws IOException {
    List<ArchivedObject> snapshots = snapshots();
    Runs runs = new Runs();
    Forks forks = new Forks(this, List.of());
    forEachSegment(
        0,
        segment -> {
          runs.add(segment);
          forks.compare(segment);
        });
    LogPoint fork = forks.first().orElse(LogPoint.LATEST);
    List<Interval> intervals = new ArrayList<>();
    long covered = -1;
    for (ArchivedObject snapshot : snapshots) {
      long first = snapshot.last().index();
      if (first > covered && first <= fork.index() && complete(snapshot).isPresent()) {
        LogPoint last = runs.reach(snapshot.last());
        intervals.add(new Interval(snapshot.last(), last.index() > fork.index() ? fork : last));
        covered = last.index();
      }
    }
    return intervals;
  }

  interface Visitor {
    void visit(ArchivedObject object) throws IOException;
  }

  /** Visits the segments that end after an index, in the order of their ends. */
  void forEachSegment(long afterIndex, Visitor visitor) throws IOException {
    Listing listing = listSegments(afterIndex);
    for (var page = nextSegments(listing); !page.isEmpty(); page = nextSegments(listing)) {
      for (ArchivedObject segment : page) {
        visitor.visit(segment);
      }
    }
  }

  /**
   * Finds the snapshots or segments that end just before and just after a time, and returns their last entries. Lists the whole
   * timeline.
   */
  public LogTimes.Span locate(long timeMillis) throws IOException {
    List<LogPoint> points = new ArrayList<>();
    snapshots().forEach(snapshot -> points.add(snapshot.last()));
    Forks forks = new Forks(this, List.of());
    forEachSegment(
        0,
        segment -> {
          points.add(segment.last());
          forks.compare(segment);
        });
    Optional<TimelineHead> head = intactHead();
    // Includes the end that the head records, which reveals if the last segments are missing.
    head.ifPresent(found -> points.add(found.end()));
    // Drops the points after a fork, because the mixed times of two logs would look like a wrong
    // clock. One point just after the fork replaces them, so that a restore to a later time fails
    // with the fork's error.
    forks
        .first()
        .ifPresent(fork -> {
          points.removeIf(point -> point.index() > fork.index());
          points.add(new LogPoint(fork.index() + 1, fork.timeMillis() + 1));
        });
    points.sort(Comparator.comparingLong(LogPoint::index));
    long lastMillis = points.isEmpty() ? 0 : points.get(points.size() - 1).timeMillis();
    long nowMillis = Math.max(lastMillis, head.map(TimelineHead::provenMillis).orElse(0L));
    return LogTimes.locate(points, timeMillis, nowMillis);
  }

  /**
   * Returns the index of the last entry within a limit; {@link Long#MAX_VALUE} for {@link LogPoint#LATEST}.
   *
   * @throws IOException also if a leader's clock was wrong at the limit's time, or that time precedes the timeline
   */
  public long lastIndex(LogPoint limit) throws IOException {
    if (limit.index() != Long.MAX_VALUE || limit.equals(LogPoint.LATEST)) {
      return limit.index();
    }
    return lastIndex(limit.timeMillis(), locate(limit.timeMillis()));
  }

  /** Like {@link #lastIndex(LogPoint)}, for a time that was already {@linkplain #locate located}. */
  public long lastIndex(long timeMillis, LogTimes.Span span) throws IOException {
    if (!span.isResolved()) {
      throw new IOException(
          "timeline %s can't place %s, because a leader's clock was wrong: it lies between %s and %s"
              .formatted(
                  id(),
                  Instant.ofEpochMilli(timeMillis),
                  span.before().map(LogPoint::toString).orElse("its start"),
                  span.after().map(LogPoint::toString).orElse("its end")));
    } else if (span.before().isEmpty()) {
      throw noSnapshot(snapshots());
    }
    long last = span.before().get().index();
    long end = span.after().map(LogPoint::index).orElse(last);
    ArchiveCursor cursor =
        new ArchiveCursor(
            this, new Position(Position.UNKNOWN, span.before().get()), LogPoint.LATEST);
    while (last < end - 1) {
      for (Entry entry : cursor.next().orElseThrow(() -> cursor.missing(end)).entries()) {
        if (entry.timeMillis() > timeMillis) {
          return last;
        }
        last = entry.index();
      }
    }
    return last;
  }

  /** Reads the application's checkpoint for the object's last entry. It is empty in segments that ended at their size limit. */
  public Bytes checkpoint(ArchivedObject object) throws IOException {
    return object.isSnapshot()
        ? manifest(object).checkpoint()
        : archive.get(object.name(), ObjectCodec::segment).checkpoint();
  }

  public SnapshotMeta meta(ArchivedObject snapshot) throws IOException {
    return manifest(snapshot).meta();
  }

  /**
   * Returns the refusal of the newest snapshot, if it consists of {@linkplain Snapshot#ofFiles files} in a format that this version
   * can't restore. Reads only its start.
   */
  public Optional<UnsupportedFormatException> foreignFormat() throws IOException {
    List<ArchivedObject> snapshots = snapshots();
    try {
      if (!snapshots.isEmpty()) {
        Manifest newest = manifest(snapshots.getLast());
        var _ = FileTable.read(new SnapshotDownload(archive, newest));
      }
      return Optional.empty();
    } catch (UnsupportedFormatException e) {
      return Optional.of(e);
    } catch (ArchiveException
        | StreamCorruptedException
        | EOFException
        | UTFDataFormatException e) {
      return Optional.empty(); // It has no files, or it is damaged, which a restore reports.
    }
  }

  /** Returns a cursor for the entries after the index, for a state machine that has already applied the entries through it. */
  public ArchiveCursor after(long index) throws IOException {
    return new ArchiveCursor(
        this,
        new Position(Position.UNKNOWN, new LogPoint(index, Position.UNKNOWN)),
        fork(snapshots(), index));
  }

  /** Returns whether this timeline contains entries of two different logs, as far as a restore of its latest state would notice. */
  public boolean isForked() throws IOException {
    return !fork(snapshots(), Long.MAX_VALUE).equals(LogPoint.LATEST);
  }

  /**
   * Returns the last entry before a fork; {@link LogPoint#LATEST} if there is none. Searches from the second newest snapshot up
   * to the index, because the newest may follow a fork that has no marker.
   */
  private LogPoint fork(List<ArchivedObject> snapshots, long index) throws IOException {
    long[] bases =
        snapshots.stream()
            .mapToLong(base -> base.last().index())
            .filter(base -> base <= index)
            .toArray();
    return Forks.find(this, bases.length < 2 ? 0 : bases[bases.length - 2]).orElse(LogPoint.LATEST);
  }

  /** Restores a snapshot, and returns a cursor for the entries after it. */
  public ArchiveCursor restoreSnapshot(StateMachine<?> machine, ArchivedObject snapshot)
      throws IOException {
    LogPoint fork = fork(snapshots(), snapshot.last().index());
    if (snapshot.last().index() > fork.index()) {
      throw Forks.error(this, fork);
    }
    Manifest manifest = manifest(snapshot);
    ArchiveCursor cursor = new ArchiveCursor(this, Position.of(manifest.meta()), fork);
    cursor.raiseVersion(machine, manifest.meta().membership().membership());
    new SnapshotDownload(archive, manifest).restore(machine);
    machine.onVersionFinalized(manifest.meta().membership().membership().version());
    return cursor;
  }

  /** Restores the newest intact snapshot up to an index. Logs a warning for each damaged one. */
  public ArchiveCursor restoreSnapshot(StateMachine<?> machine, long lastIndex) throws IOException {
    List<ArchivedObject> snapshots = snapshots();
    List<ArchiveException> damage = new ArrayList<>();
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      try {
        if (snapshots.get(i).last().index() <= lastIndex) {
          ArchiveCursor cursor = restoreSnapshot(machine, snapshots.get(i));
          damage.forEach(e -> logger.warn("{}; using an older snapshot", e.getMessage()));
          return cursor;
        }
      } catch (ArchiveException e) {
        if (e.restorable().isPresent()) {
          throw e;
        }
        damage.add(e);
      }
    }
    throw damage.isEmpty() ? noSnapshot(snapshots) : damage.get(0).withRestorable(null);
  }

  private ArchiveException noSnapshot(List<ArchivedObject> later) {
    String wanted = names.prefix(ObjectNames.SNAPSHOTS) + "*";
    return (later.isEmpty()
            ? new ArchiveException(wanted, "is missing: the timeline has no snapshot")
            : ArchiveException.tooEarly(wanted, id(), later.get(0).last()))
        .withRestorable(null);
  }

  /**
   * Restores the state after the last entry within the limit, and returns this entry.
   *
   * @throws ArchiveException if a necessary object is damaged or missing, or if the archive ends before the limit's index
   * @throws IOException also if a leader's clock was wrong at the limit's time
   * @throws io.balsa.raft.model.InvalidConfigException if the state machine is older than the archived group
   */
  public LogPoint restore(StateMachine<?> machine, LogPoint limit) throws IOException {
    long lastIndex = lastIndex(limit);
    return restoreSnapshot(machine, lastIndex).replay(machine, lastIndex).point();
  }

  /**
   * Like {@link #restore}, and also prepares a node's empty stores to start a new group with this state, in a later
   * {@linkplain EntryId#epoch epoch} than all timelines of the archive. Restore all members to the same entry before you start
   * any. See {@link OfflineLog} for the old nodes.
   *
   * @param machine a new state machine of the archived node's kind, with the same wrappers such as sessions
   * @param newTimeline the id of the {@linkplain Timeline#branch timeline} in which the new group will be archived
   * @param members computes the new members from the index of the last restored entry
   * @throws IOException also if the archive already contains the new timeline. Nothing is then written
   */
  public LogPoint restoreNode(
      StateMachine<?> machine,
      LogPoint limit,
      String newTimeline,
      LogStore log,
      SnapshotStore snapshots,
      GroupId group,
      LongFunction<Membership> members)
      throws IOException {
    if (!log.open(group).isEmpty()
        || (machine instanceof DurableStateMachine<?> old && old.lastApplied().index() > 0)) {
      throw new IOException(
          group + ": the log or the state isn't empty. Restore into a new directory");
    }
    long epoch = archive.latestEpochBefore(newTimeline);
    long lastIndex = lastIndex(limit);
    ArchiveCursor cursor = restoreSnapshot(machine, lastIndex);
    Position last = cursor.replay(machine, lastIndex);
    EntryId id = new EntryId(last.term(), last.index());
    SnapshotMeta meta =
        new SnapshotMeta(
            id,
            new MembershipEntry(id, cursor.withVersion(members.apply(id.index()))),
            last.point().timeMillis());
    // Stores a snapshot, unless a durable state machine has persisted exactly the last entry. If it
    // records only commands, its state can end at an earlier entry.
    if (!(machine instanceof DurableStateMachine<?> durable && durable.flush().equals(id))) {
      try (Snapshot state = machine.capture()) {
        SnapshotParts.store(state, snapshots.create(group, meta));
      }
    }
    OfflineLog.restore(log, group, meta, epoch, newTimeline);
    return last.point();
  }

  /** Returns a snapshot's manifest if it is intact and all its parts exist. */
  Optional<Manifest> complete(ArchivedObject snapshot) throws IOException {
    try {
      Manifest manifest = manifest(snapshot);
      Set<String> parts = Listing.all(archive.store, manifest.partPrefix());
      boolean isComplete =
          LongStream.range(0, manifest.parts())
              .allMatch(part -> parts.contains(manifest.partPrefix() + part));
      return isComplete ? Optional.of(manifest) : Optional.empty();
    } catch (ArchiveException e) {
      return Optional.empty();
    }
  }

  private Manifest manifest(ArchivedObject snapshot) throws IOException {
    return archive.get(snapshot.name(), ObjectCodec::manifest);
  }
}
