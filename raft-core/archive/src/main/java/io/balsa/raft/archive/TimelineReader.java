package io.balsa.raft.archive;

import io.balsa.raft.OfflineLog;
import io.balsa.raft.archive.ObjectCodec.Manifest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and restores one timeline. Thread-safe. Methods block while they read, and call a state machine on the calling
 * thread. After an exception, discard the state machine's state.
 */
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

  /** Lists the snapshots, the oldest first. */
  public List<ArchivedObject> snapshots() throws IOException {
    return parse(archive.listAll(names.prefix(ObjectNames.SNAPSHOTS)));
  }

  /** Lists the first segments that end after an index, in the order of their ends. Segments can overlap. */
  public List<ArchivedObject> segments(long afterIndex) throws IOException {
    return segmentsAfter(names.prefix(ObjectNames.LOG, afterIndex + 1));
  }

  List<ArchivedObject> segmentsAfter(String name) throws IOException {
    List<String> page = archive.store.list(names.prefix(ObjectNames.LOG), name);
    List<ArchivedObject> segments = parse(page);
    return segments.isEmpty() && !page.isEmpty()
        ? segmentsAfter(page.get(page.size() - 1))
        : segments;
  }

  /** Returns the restorable moments in order. Reads only names, so it notices no damage. */
  public List<Interval> intervals() throws IOException {
    List<ArchivedObject> runs = runs(0);
    List<Interval> intervals = new ArrayList<>();
    long covered = -1;
    for (ArchivedObject snapshot : snapshots()) {
      if (snapshot.last().index() > covered) {
        LogPoint last = reach(snapshot.last(), runs);
        intervals.add(new Interval(snapshot.last(), last));
        covered = last.index();
      }
    }
    return intervals;
  }

  /** Merges the segments after an index into runs without gaps. */
  List<ArchivedObject> runs(long afterIndex) throws IOException {
    Deque<ArchivedObject> runs = new ArrayDeque<>();
    List<ArchivedObject> page = segments(afterIndex);
    for (; !page.isEmpty(); page = segmentsAfter(runs.getLast().name())) {
      for (ArchivedObject segment : page) {
        long first = segment.firstIndex();
        long size = segment.sizeBytes();
        while (!runs.isEmpty() && runs.getLast().last().index() + 1 >= first) {
          first = Math.min(first, runs.getLast().firstIndex());
          size += runs.removeLast().sizeBytes();
        }
        runs.add(new ArchivedObject(segment.name(), first, segment.last(), size));
      }
    }
    return List.copyOf(runs);
  }

  /** Returns the end of the last segment, if that is intact and ends after the index. */
  Optional<Position> endAfter(long index) throws IOException {
    List<ArchivedObject> runs = runs(index);
    if (runs.isEmpty()) {
      return Optional.empty();
    }
    try {
      var entries = archive.get(runs.get(runs.size() - 1).name(), ObjectCodec::segment).entries();
      return Optional.of(Position.of(entries.get(entries.size() - 1)));
    } catch (ArchiveException e) {
      return Optional.empty();
    }
  }

  static LogPoint reach(LogPoint from, List<ArchivedObject> runs) {
    for (ArchivedObject run : runs) {
      if (run.firstIndex() <= from.index() + 1 && run.last().index() > from.index()) {
        return run.last();
      }
    }
    return from;
  }

  /** Reads the application's checkpoint for the object's last entry. It is empty in segments that ended at their size limit. */
  public Bytes checkpoint(ArchivedObject object) throws IOException {
    return object.firstIndex() == 0
        ? manifest(object).checkpoint()
        : archive.get(object.name(), ObjectCodec::segment).checkpoint();
  }

  public SnapshotMeta meta(ArchivedObject snapshot) throws IOException {
    return manifest(snapshot).meta();
  }

  /** Returns a cursor for a state that already contains this timeline's entries up to the index. */
  public ArchiveCursor after(long index) {
    return new ArchiveCursor(this, new Position(0, new LogPoint(index, 0)));
  }

  /** Restores a snapshot, and returns a cursor for the entries after it. */
  public ArchiveCursor restoreSnapshot(StateMachine<?> machine, ArchivedObject snapshot)
      throws IOException {
    Manifest manifest = manifest(snapshot);
    ArchiveCursor cursor = new ArchiveCursor(this, Position.of(manifest.meta()));
    cursor.raiseVersion(machine, manifest.meta().membership().membership());
    new SnapshotDownload(archive, manifest).restore(machine);
    return cursor;
  }

  /** Restores the newest intact snapshot within the limit. Logs a warning for each damaged one. */
  public ArchiveCursor restoreSnapshot(StateMachine<?> machine, LogPoint limit) throws IOException {
    List<ArchivedObject> snapshots = snapshots();
    List<ArchiveException> damage = new ArrayList<>();
    for (int i = snapshots.size() - 1; i >= 0; i--) {
      try {
        if (limit.includes(snapshots.get(i).last())) {
          ArchiveCursor cursor = restoreSnapshot(machine, snapshots.get(i));
          damage.forEach(e -> logger.warn("{}; using an older snapshot", e.getMessage()));
          return cursor;
        }
      } catch (ArchiveException e) {
        damage.add(e);
      }
    }
    String wanted = names.prefix(ObjectNames.SNAPSHOTS) + "*";
    damage.add(
        snapshots.isEmpty()
            ? new ArchiveException(wanted, "is missing: the timeline has no snapshot")
            : ArchiveException.tooEarly(wanted, id(), snapshots.get(0).last()));
    throw damage.get(0).withRestorable(null);
  }

  /**
   * Restores the state after the last entry within the limit, and returns this entry.
   *
   * @throws ArchiveException if a necessary object is damaged or missing, or if the archive ends before the limit's index
   * @throws io.balsa.raft.model.InvalidConfigException if the state machine is older than the archived group
   */
  public LogPoint restore(StateMachine<?> machine, LogPoint limit) throws IOException {
    return restoreSnapshot(machine, limit).replay(machine, limit).point();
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
    ArchiveCursor cursor = restoreSnapshot(machine, limit);
    Position last = cursor.replay(machine, limit);
    EntryId id = new EntryId(last.term(), last.index());
    SnapshotMeta meta =
        new SnapshotMeta(
            id,
            new MembershipEntry(id, cursor.withVersion(members.apply(id.index()))),
            last.point().timeMillis());
    // A durable state that records only commands can end before the last entry.
    if (!(machine instanceof DurableStateMachine<?> durable && durable.flush().equals(id))) {
      try (Snapshot state = machine.capture();
          SnapshotStore.Writer writer = snapshots.create(group, meta)) {
        PartOutput.split(state, 1 << 16, writer::write);
        writer.commit();
      }
    }
    OfflineLog.restore(log, group, meta, epoch, newTimeline);
    return last.point();
  }

  /** Returns whether a snapshot's manifest is intact and all its parts exist. */
  boolean isComplete(ArchivedObject snapshot) throws IOException {
    try {
      Manifest manifest = manifest(snapshot);
      return archive.listAll(manifest.partPrefix()).size() >= manifest.parts();
    } catch (ArchiveException e) {
      return false;
    }
  }

  private Manifest manifest(ArchivedObject snapshot) throws IOException {
    return archive.get(snapshot.name(), ObjectCodec::manifest);
  }

  private static List<ArchivedObject> parse(List<String> names) {
    return names.stream().flatMap(name -> ObjectNames.parse(name).stream()).toList();
  }
}
