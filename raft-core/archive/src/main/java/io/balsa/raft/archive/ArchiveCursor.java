package io.balsa.raft.archive;

import io.balsa.raft.LogBatch;
import io.balsa.raft.archive.ObjectCodec.SegmentBody;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.spi.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads each entry of a timeline once and in order. For one thread at a time. A failed call can be repeated. */
@Internal
public final class ArchiveCursor {

  private final TimelineReader reader;
  private final List<ArchivedObject> listed = new ArrayList<>();
  private final ReadAhead objects;

  /** The last entry that was returned. Its term is 0 if only its index is known. */
  private Position position;

  private LogPoint fork;

  /** The cursor's index at the second-to-last and at the last call of {@link #checkForFork}. */
  private long comparedIndex;

  private long checkedIndex;

  /** The group's finalized application version, as of the snapshot and entries that were restored so far. */
  private Versions versions = Versions.NONE;

  /**
   * Consecutive entries of all kinds, at least one.
   *
   * @param checkpoint the application's checkpoint for the last entry, or empty
   */
  public record Segment(String name, List<Entry> entries, Bytes checkpoint) {}

  /** @param fork the last entry that may be read */
  ArchiveCursor(TimelineReader reader, Position position, LogPoint fork) {
    this.fork = fork;
    this.reader = reader;
    this.objects = new ReadAhead(reader.archive);
    this.position = position;
    this.comparedIndex = position.index();
    this.checkedIndex = position.index();
  }

  /** Returns the last entry that was read or restored. After {@link TimelineReader#after}, its time is 0 at first. */
  public LogPoint position() {
    return position.point();
  }

  /**
   * Reads the next entries. Returns empty at the end of the archive; a later call may then find more.
   *
   * @throws ArchiveException if the next entry is damaged or missing, also if it was in the last segment
   */
  public Optional<Segment> next() throws IOException {
    requireNoFork();
    List<ArchiveException> damage = new ArrayList<>();
    Optional<Segment> next = readListed(damage);
    if (next.isPresent()) {
      return next;
    }
    // Reads the head before listing the segments. The listing must then contain all entries up to
    // the end that the head records.
    long end = Long.MAX_VALUE;
    ArchiveException headDamage = null;
    try {
      end = reader.head().end().index();
    } catch (ArchiveException e) {
      headDamage = e;
    }
    damage.clear();
    long gapEnd = end;
    Listing listing = reader.listSegments(position.index());
    List<ArchivedObject> page = TimelineReader.nextSegments(listing);
    for (; !page.isEmpty(); page = TimelineReader.nextSegments(listing)) {
      listed.addAll(page);
      next = readListed(damage);
      if (next.isPresent()) {
        return next;
      }
      for (ArchivedObject later : page) {
        long before = later.firstIndex() - 1;
        gapEnd = gapEnd > position.index() ? Math.min(gapEnd, before) : before;
      }
    }
    if (headDamage != null) {
      damage.add(headDamage);
    } else if (gapEnd > position.index()) {
      damage.add(missing(gapEnd));
    }
    if (!damage.isEmpty()) {
      throw damage.get(0).withRestorable(position());
    }
    return next;
  }

  /**
   * Fails if the cursor has reached a fork: a point after which two different logs were written to this timeline. A reader that
   * follows the end of the archive should call this method regularly.
   */
  public void checkForFork() throws IOException {
    fork = Forks.find(reader, comparedIndex).orElse(fork);
    comparedIndex = checkedIndex;
    checkedIndex = position.index();
    requireNoFork();
  }

  private void requireNoFork() throws ArchiveException {
    if (position.index() >= fork.index()) {
      throw Forks.error(reader, fork);
    }
  }

  /** Applies the entries through an index, and returns the last one. The cursor can't be used afterwards. */
  <R> Position replay(StateMachine<R> machine, long lastIndex) throws IOException {
    Position applied = replayAvailable(machine, lastIndex);
    if (applied.index() < lastIndex && lastIndex != Long.MAX_VALUE) {
      throw missing(lastIndex).withRestorable(position());
    }
    return applied;
  }

  /** Like {@link #replay}, but the archive may end before the index. */
  <R> Position replayAvailable(StateMachine<R> machine, long lastIndex) throws IOException {
    Position applied = position;
    while (applied.equals(position) && applied.index() < lastIndex) {
      List<Entry> entries = next().map(Segment::entries).orElse(List.of());

      entries = entries.stream().takeWhile(entry -> entry.index() <= lastIndex).toList();
      if (entries.isEmpty()) {
        break;
      }
      apply(machine, entries);
      applied = Position.of(entries.get(entries.size() - 1));
    }
    return applied;
  }

  /** Applies the entries like a node: the commands of one batch have the same version. */
  private <R> void apply(StateMachine<R> machine, List<Entry> entries) {
    int start = 0;
    for (int end = 1; end <= entries.size(); end++) {
      Entry last = entries.get(end - 1);
      int former = versions.finalized();
      if (last.kind() == Entry.Kind.MEMBERSHIP) {
        raiseVersion(machine, Membership.decode(last.payload()));
      }
      boolean isFinalization = versions.finalized() > former;
      if (isFinalization || end == entries.size()) {
        List<Entry> commands = new LogBatch(entries.subList(start, end)).commands();
        machine.applyAll(commands, last.id(), new IgnoredResults<>());
        start = end;
      }
      if (isFinalization) {
        machine.onVersionFinalized(versions.finalized());
      }
    }
  }

  /**
   * Adopts the finalized version from a membership entry, and fails if the state machine is older. Older code would refuse, and
   * so lose, the commands that follow.
   */
  void raiseVersion(StateMachine<?> machine, Membership members) {
    if (members.version() >= versions.finalized()) {
      versions = members.versions().withMembers(Map.of());
    }
    if (machine.version() < versions.finalized()) {
      throw new InvalidConfigException(
          "the archived group has version %d, but this state machine has version %d. Restore with the newer code"
              .formatted(versions.finalized(), machine.version()));
    }
  }

  /**
   * Returns the given membership with the finalized application version of the archived group. If that group was new, and had yet
   * to settle on its first version, the result says so too.
   */
  Membership withVersion(Membership members) {
    return members.withVersions(versions);
  }

  ArchiveException missing(long lastIndex) {
    return new ArchiveException(
        reader.names.prefix(ObjectNames.LOG, lastIndex) + "*",
        "is missing, with the entries " + (position.index() + 1) + " to " + lastIndex);
  }

  /** Tries each listed segment that contains the next entry. Clears the list if none is intact. */
  private Optional<Segment> readListed(List<ArchiveException> damage) throws IOException {
    listed.removeIf(object -> object.last().index() <= position.index());
    objects.expect(
        listed.stream().map(object -> new ReadAhead.Wanted(object.name(), object.sizeBytes())));
    for (ArchivedObject object : listed) {
      try {
        if (object.firstIndex() <= position.index() + 1) {
          return Optional.of(read(object));
        }
      } catch (ArchiveException e) {
        damage.add(e);
      }
    }
    listed.clear();
    return Optional.empty();
  }

  private Segment read(ArchivedObject object) throws IOException {
    SegmentBody body = objects.get(object.name(), ObjectCodec::segment);
    List<Entry> entries = body.entries();
    Position last = body.last();
    if (body.previous().index() + 1 != object.firstIndex() || !last.point().equals(object.last())) {
      throw new ArchiveException(object.name(), "contains other entries than its name says");
    }
    int known = (int) (position.index() - body.previous().index());
    if (body.contradicts(position)) {
      throw new ArchiveException(object.name(), "continues another cluster's log");
    }
    List<Entry> unread = entries.subList(known, entries.size());
    if (last.index() > fork.index()) {
      unread = unread.subList(0, (int) (fork.index() - position.index()));
    }
    position = Position.of(unread.get(unread.size() - 1));
    return new Segment(
        object.name(), unread, position.equals(last) ? body.checkpoint() : Bytes.EMPTY);
  }

  private static final class IgnoredResults<R> implements StateMachine.Results<R> {
    @Override
    public void add(R result) {}

    @Override
    public void refuse(String reason) {}
  }
}
