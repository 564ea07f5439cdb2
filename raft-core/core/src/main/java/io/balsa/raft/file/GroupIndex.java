package io.balsa.raft.file;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** An in-memory index of one group's log: metadata and entry locations. {@link FileLogStore} synchronizes access. */
final class GroupIndex {
  private final GroupId group;
  private long incarnation;
  private HardState hardState = HardState.INITIAL;
  private SnapshotMeta base = SnapshotMeta.NONE;

  /** The locations of the entries that aren't compacted, or {@link EntryLocation#UNKNOWN} if recovery hasn't found them. */
  private final LongDeque locations = new LongDeque();

  /** The size of each entry in {@link #locations}. */
  private final LongDeque sizes = new LongDeque();

  private long liveBytes;

  /** The cached result of {@link #oldestSegment()}, or 0. */
  private long oldestSegment;

  /** Maps the first index of each term to the term. A term repeats if recovery found its entries out of order. */
  private final TreeMap<Long, Long> terms = new TreeMap<>();

  private final TreeMap<Long, MembershipEntry> memberships = new TreeMap<>();

  GroupIndex(GroupId group) {
    this.group = group;
  }

  GroupId group() {
    return group;
  }

  long incarnation() {
    return incarnation;
  }

  HardState hardState() {
    return hardState;
  }

  SnapshotMeta base() {
    return base;
  }

  long firstIndex() {
    return base.index() + 1;
  }

  long lastIndex() {
    return base.index() + locations.size();
  }

  /** Returns the location of an entry between {@link #firstIndex} and {@link #lastIndex}. */
  long locationOf(long index) {
    return locations.get((int) (index - firstIndex()));
  }

  /** Returns the oldest segment that contains an entry of the group, or {@link Long#MAX_VALUE}. */
  long oldestSegment() {
    if (oldestSegment == 0) {
      oldestSegment = Long.MAX_VALUE;
      for (int i = 0; i < locations.size(); i++) {
        oldestSegment = Math.min(oldestSegment, EntryLocation.segment(locations.get(i)));
      }
    }
    return oldestSegment;
  }

  /** Returns the first index after {@code from} that isn't in the same segment. */
  long endOfRun(long from) {
    long segment = EntryLocation.segment(locationOf(from));
    long end = from + 1;
    while (end <= lastIndex() && EntryLocation.segment(locationOf(end)) == segment) {
      end++;
    }
    return end;
  }

  /** Returns the size of the group's entries in the segments. */
  long liveBytes() {
    return liveBytes;
  }

  long sizeBytes(long fromIndex, long toIndex) {
    return LongStream.range(fromIndex, toIndex)
        .map(index -> sizes.get((int) (index - firstIndex())))
        .sum();
  }

  void open(long newIncarnation) {
    incarnation = newIncarnation;
  }

  void setHardState(HardState newHardState) {
    hardState = newHardState;
  }

  void reset(SnapshotMeta newBase) {
    cutFrom(firstIndex());
    base = newBase;
  }

  /**
   * Restores the state from the head of the oldest segment. The entries up to {@code lastIndex} were in older segments,
   * which no longer exist. A later record must therefore show that these entries were compacted, replaced or
   * relocated.
   */
  void restore(long newIncarnation, HardState newHardState, SnapshotMeta newBase, long lastIndex) {
    incarnation = newIncarnation;
    hardState = newHardState;
    reset(newBase);
    for (long index = firstIndex(); index <= lastIndex; index++) {
      locations.add(EntryLocation.UNKNOWN);
      sizes.add(0);
    }
  }

  /** Removes all entries at or after the index of the new entry, and then adds the new entry. */
  void append(Entry entry, long location, long bytes) {
    Invariant.check(
        base.index() < entry.index() && entry.index() <= lastIndex() + 1,
        "%s: entry %s leaves a gap after %d",
        group,
        entry.id(),
        lastIndex());
    cutFrom(entry.index());
    locations.add(EntryLocation.UNKNOWN);
    sizes.add(0);
    place(entry, location, bytes);
    oldestSegment = Math.min(oldestSegment, EntryLocation.segment(location));
  }

  /** Changes the location of an entry, unless it has left the log since it was copied. */
  void relocate(Entry entry, long location, long bytes) {
    if (firstIndex() <= entry.index() && entry.index() <= lastIndex()) {
      place(entry, location, bytes);
      oldestSegment = 0;
    }
  }

  private void place(Entry entry, long location, long bytes) {
    int at = (int) (entry.index() - firstIndex());
    Map.Entry<Long, Long> run = terms.floorEntry(entry.index());
    if (run == null || run.getValue() != entry.term()) {
      terms.put(entry.index(), entry.term());
    }
    if (entry.kind() == Entry.Kind.MEMBERSHIP) {
      Bytes encoded = entry.payload();
      memberships.put(entry.index(), new MembershipEntry(entry.id(), Membership.decode(encoded)));
    }
    liveBytes += bytes - sizes.get(at);
    sizes.set(at, bytes);
    locations.set(at, location);
  }

  /** Subtracts the sizes of the entries at these positions, which are being removed, and invalidates the cached oldest segment. */
  private void subtract(int from, int to) {
    for (int i = from; i < to; i++) {
      liveBytes -= sizes.get(i);
    }
    oldestSegment = 0;
  }

  /** Returns whether the copy of the group's state at the start of a segment equals its current state. */
  boolean matches(
      long otherIncarnation, HardState otherState, SnapshotMeta otherBase, long otherLast) {
    return incarnation == otherIncarnation
        && hardState.equals(otherState)
        && base.equals(otherBase)
        && lastIndex() == otherLast;
  }

  private void cutFrom(long fromIndex) {
    if (fromIndex <= lastIndex()) {
      int kept = (int) (fromIndex - firstIndex());
      subtract(kept, sizes.size());
      locations.truncate(kept);
      sizes.truncate(kept);
      terms.tailMap(fromIndex, true).clear();
      memberships.tailMap(fromIndex, true).clear();
    }
  }

  void compact(SnapshotMeta newBase) {
    if (newBase.index() <= base.index()) {
      return;
    }
    Invariant.check(
        newBase.index() <= lastIndex(),
        "%s: the base %s isn't in the log, which ends at %d",
        group,
        newBase.last(),
        lastIndex());
    int dropped = (int) (newBase.index() - base.index());
    subtract(0, dropped);
    locations.dropFirst(dropped);
    sizes.dropFirst(dropped);
    base = newBase;
    Map.Entry<Long, Long> run = terms.floorEntry(firstIndex());
    terms.headMap(firstIndex(), false).clear();
    if (run != null && !locations.isEmpty()) {
      terms.put(firstIndex(), run.getValue());
    }
    memberships.headMap(firstIndex(), false).clear();
  }

  RestoredState restored() {
    List<EntryId> termStarts = new ArrayList<>();
    for (Map.Entry<Long, Long> run : terms.entrySet()) {
      if (termStarts.isEmpty() || termStarts.get(termStarts.size() - 1).term() != run.getValue()) {
        termStarts.add(new EntryId(run.getValue(), run.getKey()));
      }
    }
    return new RestoredState(
        incarnation,
        hardState,
        base,
        termStarts,
        lastIndex(),
        new ArrayList<>(memberships.values()));
  }

  /** Returns the index of the first entry without a location, or 0 if there is none. */
  long firstMissing() {
    for (int i = 0; i < locations.size(); i++) {
      if (locations.get(i) == EntryLocation.UNKNOWN) {
        return firstIndex() + i;
      }
    }
    return 0;
  }
}
