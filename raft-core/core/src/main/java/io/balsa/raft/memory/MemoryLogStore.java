package io.balsa.raft.memory;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An in-memory log store with a simulated disk. The disk outlives the store, but not the process.
 *
 * <p>{@link #reopen} moves the disk to a new store, as after a restart. To simulate a crash, call {@link #reopen}
 * without {@link #close}. The old store then throws a {@link StorageException} on every call.
 *
 * <p>Thread-safe.
 */
public final class MemoryLogStore implements LogStore {

  /** The data that survives a simulated crash. All access is synchronized on this object. */
  private static final class Disk {
    private final Map<GroupId, Log> logs = new TreeMap<>();

    /** The bytes of the last {@link MemoryLogStore#writeIdentity}, which name the node that owns the log. */
    private Optional<Bytes> identity = Optional.empty();

    /** The only store that may use this disk. */
    private MemoryLogStore owner;

    private Disk(MemoryLogStore owner) {
      this.owner = owner;
    }
  }

  private final Disk disk;
  private boolean closed;

  public MemoryLogStore() {
    this.disk = new Disk(this);
  }

  private MemoryLogStore(Disk disk) {
    this.disk = disk;
  }

  /** Returns a new store on the same disk, as after a restart, and disables this store. */
  public MemoryLogStore reopen() {
    synchronized (disk) {
      if (disk.owner != this) {
        throw new StorageException("the disk was already moved to another store");
      }
      closed = true;
      disk.owner = new MemoryLogStore(disk);
      return disk.owner;
    }
  }

  @Override
  public Optional<Bytes> readIdentity() {
    synchronized (disk) {
      checkUsable();
      return disk.identity;
    }
  }

  @Override
  public void writeIdentity(Bytes identity) {
    synchronized (disk) {
      checkUsable();
      disk.identity = Optional.of(identity);
    }
  }

  @Override
  public SortedMap<GroupId, HardState> groups() {
    synchronized (disk) {
      checkUsable();
      SortedMap<GroupId, HardState> states = new TreeMap<>();
      disk.logs.forEach((group, log) -> states.put(group, log.hardState));
      return states;
    }
  }

  @Override
  public RestoredState open(GroupId group) {
    synchronized (disk) {
      checkUsable();
      Log log = disk.logs.computeIfAbsent(group, Log::new);
      log.incarnation++;
      return log.restore();
    }
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    synchronized (disk) {
      checkUsable();
      Invariant.check(!batches.isEmpty(), "nothing to persist");
      for (PersistBatch batch : batches) {
        log(batch.group()).write(batch);
      }
    }
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    synchronized (disk) {
      checkUsable();
      return log(group).read(fromIndex, toIndex, bytesMax);
    }
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    synchronized (disk) {
      checkUsable();
      log(group).compact(base);
    }
  }

  @Override
  public void close() {
    synchronized (disk) {
      closed = true;
    }
  }

  private void checkUsable() {
    if (closed) {
      throw new StorageException("the store was closed, or another store has taken over its data");
    }
  }

  private Log log(GroupId group) {
    Log log = disk.logs.get(group);
    if (log == null) {
      throw new Invariant.Violation(group + " was never opened");
    }
    return log;
  }

  private static final class Log {
    private final GroupId group;
    private final List<Entry> entries = new ArrayList<>();
    private long incarnation;
    private HardState hardState = HardState.INITIAL;

    /** Invariant: {@code entries[i]} has the index {@code base.index() + 1 + i}. */
    private SnapshotMeta base = SnapshotMeta.NONE;

    private Log(GroupId group) {
      this.group = group;
    }

    private void write(PersistBatch batch) {
      hardState = batch.hardState().orElse(hardState);
      if (batch.resetTo().isPresent()) {
        base = batch.resetTo().get();
        entries.clear();
      }
      if (!batch.entries().isEmpty()) {
        long firstIndex = batch.entries().get(0).index();
        Invariant.check(
            firstIndex > base.index() && firstIndex <= lastIndex() + 1,
            "%s: the new entries start at %d, which doesn't follow the log (%d to %d)",
            group,
            firstIndex,
            base.index() + 1,
            lastIndex());
        entries.subList(offset(firstIndex), entries.size()).clear();
        batch.entries().forEach(this::append);
      }
    }

    private void append(Entry entry) {
      EntryId last = lastId();
      Invariant.check(
          entry.index() == last.index() + 1 && entry.term() >= last.term(),
          "%s: %s can't follow %s",
          group,
          entry.id(),
          last);
      entries.add(entry);
    }

    private List<Entry> read(long fromIndex, long toIndex, long bytesMax) {
      List<Entry> result = new ArrayList<>();
      if (fromIndex <= base.index()) {
        return result;
      }
      long endIndex = Math.min(toIndex, lastIndex() + 1);
      long bytes = 0;
      for (long index = fromIndex; index < endIndex; index++) {
        Entry entry = entries.get(offset(index));
        bytes += entry.sizeBytes();
        if (bytes > bytesMax && !result.isEmpty()) {
          break;
        }
        result.add(entry);
      }
      return result;
    }

    private void compact(SnapshotMeta newBase) {
      if (newBase.index() <= base.index()) {
        return; // already compacted
      }
      Invariant.check(
          newBase.index() <= lastIndex()
              && entries.get(offset(newBase.index())).id().equals(newBase.last()),
          "%s: the base %s isn't in the log, which ends at %s",
          group,
          newBase.last(),
          lastId());
      entries.subList(0, offset(newBase.index()) + 1).clear();
      base = newBase;
    }

    private RestoredState restore() {
      List<EntryId> termStarts = new ArrayList<>();
      List<MembershipEntry> memberships = new ArrayList<>();
      long term = -1;
      for (Entry entry : entries) {
        if (entry.term() != term) {
          term = entry.term();
          termStarts.add(entry.id());
        }
        if (entry.kind() == Entry.Kind.MEMBERSHIP) {
          memberships.add(new MembershipEntry(entry.id(), Membership.decode(entry.payload())));
        }
      }
      return new RestoredState(incarnation, hardState, base, termStarts, lastIndex(), memberships);
    }

    private EntryId lastId() {
      return entries.isEmpty() ? base.last() : entries.get(entries.size() - 1).id();
    }

    private long lastIndex() {
      return base.index() + entries.size();
    }

    private int offset(long index) {
      return Math.toIntExact(index - base.index() - 1);
    }
  }
}
