package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileGuard;
import io.balsa.raft.file.format.IdentityFile;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A log store in plain files. All groups of a host share one sequence of segment files with checksums. Writes that are
 * pending at the same time share one fsync. After a failure, the store accepts only {@link #close}.
 */
public final class FileLogStore implements LogStore {
  /** The default size of a segment file. */
  public static final long SEGMENT_BYTES = 64L << 20;

  /*
   * The directory:
   *
   *   store                  format and id of this log; every checksum covers the id (StoreFormatFile)
   *   lock                   locked while the log is open
   *   identity               the node, directory and cluster (IdentityFile)
   *   tail                   the position up to which the log is durable (TailMark)
   *   0000000000000001.wal   segments, in order (Segment, RecordFrame, RecordBody, EntryLayout)
   *   0000000000000002.wal
   *   0000000000000001.summary  what a start needs of a sealed segment (SegmentSummary)
   *   spare.tmp              the preallocated file of the next segment
   *   0000000000000001.wal.used  a recycled file (SegmentPreallocator)
   *
   * The head of each segment contains the state of every group, except for the log entries. A segment can therefore be
   * deleted as soon as all entries in this segment and in all earlier ones are obsolete. LogCleaner deletes them, and
   * moves the entries of idle groups out of the way.
   *
   * The in-memory index (GroupIndex) contains the locations of all durable entries. The lock guards the index, but
   * isn't held while files are read.
   */
  private final LogDirectory directory;
  private final ConcurrentNavigableMap<Long, Segment> segments;
  private final Map<GroupId, GroupIndex> groups;
  private final TailMark tailMark;
  private final SegmentPreallocator spare;
  private final LogAppender appender;
  private final LogCleaner cleaner;
  private final LogGuard guard;
  private final SegmentScrubber scrubber;
  private final IdentityFile identityFile;

  /** Guards the group indexes, and prevents the deletion of a segment while a reader looks it up. */
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  private final Object writeLock = new Object();

  /**
   * The number of batches that an unfinished {@link #persist} has already appended, and that its retry must therefore skip.
   * Guarded by {@code writeLock}.
   */
  private int appendedBatches;

  private static final String CLOSED = "it is closed";

  /** The reason why the store is unusable; empty while it is usable. */
  private volatile String failure = "";

  private volatile @Nullable Throwable failureCause;

  private FileLogStore(
      LogDirectory directory,
      ConcurrentNavigableMap<Long, Segment> segments,
      TailMark tailMark,
      SegmentPreallocator spare,
      LogRecovery recovery,
      Optional<LogRecovery.End> end) {
    this.directory = directory;
    this.segments = segments;
    this.tailMark = tailMark;
    this.spare = spare;
    this.guard = new LogGuard(segments);
    this.identityFile = new IdentityFile(directory.disk(), directory.path());
    this.groups = new TreeMap<>(recovery.groups());
    this.scrubber =
        new SegmentScrubber(directory.disk().background(), segments, recovery.unverified());
    this.appender = new LogAppender(directory, segments, this.groups::values, tailMark, spare);
    this.cleaner =
        new LogCleaner(
            directory, segments, this.groups.values(), appender, spare, lock.writeLock());
    if (directory.isNew()) {
      directory.markCreated();
    }
    end.ifPresent(appender::resume);
  }

  /** Opens or creates a log with segments of 64 MiB. */
  public static FileLogStore at(Path directory) {
    return at(directory, SEGMENT_BYTES);
  }

  /**
   * Opens or creates a log.
   *
   * @param segmentBytes the size of a segment file; a record that exceeds this size is stored in a larger file
   * @throws StorageException if the directory is in use, corrupt, or not a log; the directory is
   *     then left unchanged
   */
  public static FileLogStore at(Path directory, long segmentBytes) {
    return on(Disk.ofSystem(), directory, segmentBytes);
  }

  /** Like {@link #at(Path, long)}, but on the given disk. */
  @Internal
  @SuppressWarnings("exports")
  public static FileLogStore on(Disk disk, Path directory, long segmentBytes) {
    try (ResourceStack opening = new ResourceStack()) {
      LogDirectory store = opening.with(LogDirectory.open(disk, directory));
      ConcurrentNavigableMap<Long, Segment> segments = store.openSegments();
      opening.with(() -> releaseAll(segments));
      TailMark tailMark = opening.with(TailMark.open(disk, directory, store.storeId()));
      LogRecovery recovery = new LogRecovery(disk, segments, tailMark.read());
      Optional<LogRecovery.End> end =
          store.isNew() ? Optional.empty() : Optional.of(recovery.recover());
      store.sync();
      // The preallocator starts only after the recovery, because a node that refuses to start must
      // not write anything.
      SegmentPreallocator spare =
          opening.with(new SegmentPreallocator(disk, directory, segmentBytes));
      FileLogStore opened = new FileLogStore(store, segments, tailMark, spare, recovery, end);
      opening.detach();
      return opened;
    }
  }

  @Override
  public Optional<Bytes> readIdentity() {
    checkUsable();
    return identityFile.read();
  }

  @Override
  public void writeIdentity(Bytes identity) {
    checkUsable();
    identityFile.write(identity);
  }

  @Override
  public SortedMap<GroupId, HardState> groups() {
    checkUsable();
    SortedMap<GroupId, HardState> states = new TreeMap<>();
    groups.forEach((group, index) -> states.put(group, index.hardState()));
    return states;
  }

  @Override
  public RestoredState open(GroupId group) {
    return write(() -> {
      GroupIndex index = groups.get(group);
      if (index == null) {
        index = new GroupIndex(group);
        lock.writeLock().lock();
        try {
          groups.put(group, index);
        } finally {
          lock.writeLock().unlock();
        }
      }
      long incarnation = index.incarnation() + 1;
      appender.append(
          RecordBody.GROUP_BYTES + Long.BYTES,
          out -> {
            RecordBody.begin(out, RecordBody.Type.OPENED, group);
            out.putLong(incarnation);
          });
      index.open(incarnation);
      appender.flush();
      return index.restored();
    });
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    Invariant.check(!batches.isEmpty(), "nothing to persist");
    write(() -> {
      if (cleaner.isDue()) {
        cleaner.step(batches.stream().mapToLong(RecordBody::sizeOf).sum());
      }
      while (appendedBatches < batches.size()) {
        append(batches.get(appendedBatches));
        appendedBatches++;
      }
      appender.flush();
      for (PersistBatch batch : batches) {
        if (batch.resetTo().isPresent()) {
          cleaner.onReset();
          break;
        }
      }
      appendedBatches = 0;
      return true;
    });
  }

  private void append(PersistBatch batch) {
    GroupIndex index = index(batch.group());
    long[] locations =
        appender.append(
            RecordBody.sizeOf(batch),
            out -> RecordBody.writeBatchHead(out, batch),
            batch.group(),
            batch.entries());
    appender.whenDurable(() -> updateIndex(index, batch, locations));
  }

  private void updateIndex(GroupIndex index, PersistBatch batch, long[] locations) {
    lock.writeLock().lock();
    try {
      batch.hardState().ifPresent(index::setHardState);
      batch.resetTo().ifPresent(index::reset);
      for (int i = 0; i < locations.length; i++) {
        Entry entry = batch.entries().get(i);
        index.append(entry, locations[i], EntryLayout.sizeOf(entry));
      }
    } finally {
      lock.writeLock().unlock();
    }
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    write(() -> {
      GroupIndex index = index(group);
      if (base.index() > index.base().index()) {
        appender.append(
            RecordBody.GROUP_BYTES + RecordBody.sizeOf(base),
            out -> {
              RecordBody.begin(out, RecordBody.Type.COMPACTED, group);
              RecordBody.write(out, base);
            });
        lock.writeLock().lock();
        try {
          index.compact(base);
        } finally {
          lock.writeLock().unlock();
        }
        cleaner.step(0);
      }
      return true;
    });
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    checkUsable();
    EntryReader reader = new EntryReader(group, fromIndex);
    lock.readLock().lock();
    try {
      GroupIndex index = index(group);
      long endIndex = Math.min(toIndex, index.lastIndex() + 1);
      boolean present = index.firstIndex() <= fromIndex && fromIndex < endIndex;
      if (!present) {
        return List.of();
      }
      // Looks up only as many entries as can fit into bytesMax.
      long countMax = Math.max(1, bytesMax / Entry.OVERHEAD_BYTES);
      reader.locate(index, Math.min(endIndex, fromIndex + countMax), segments);
    } finally {
      lock.readLock().unlock();
    }
    try {
      return reader.read(bytesMax);
    } catch (StorageException e) {
      distrustSummaries(e);
      throw e;
    } finally {
      reader.releaseSegments();
    }
  }

  @Override
  public long sizeBytes(GroupId group, long fromIndex, long toIndex) {
    lock.readLock().lock();
    try {
      return index(group).sizeBytes(fromIndex, toIndex);
    } finally {
      lock.readLock().unlock();
    }
  }

  @Override
  public void checkFiles() {
    write(() -> {
      guard.check(appender.durableEnd());
      identityFile.checkExists();
      FileGuard.checkExists(directory.disk(), directory.path().resolve("store"));
      scrubber.step();
      return true;
    });
  }

  @Override
  public void close() {
    synchronized (writeLock) {
      if (failure.equals(CLOSED)) {
        return;
      }
      boolean failed = !failure.isEmpty();
      try (ResourceStack parts = new ResourceStack()) {
        parts.with(directory);
        parts.with(() -> releaseAll(segments));
        parts.with(() -> tailMark.close(!failed));
        parts.with(spare);
        if (!failed) {
          appender.flush();
        }
      } finally {
        failure = CLOSED;
      }
    }
  }

  /**
   * Deletes the segment summaries after a failed read. The next start must then read all segments, and refuses the log instead of
   * running into the same damage or unreadable sector later.
   */
  private void distrustSummaries(StorageException damage) {
    try {
      SegmentSummary.retainOnly(directory, List.of());
      directory.sync();
    } catch (StorageException e) {
      damage.addSuppressed(e);
    }
  }

  private static void releaseAll(Map<Long, Segment> segments) {
    try (ResourceStack all = new ResourceStack()) {
      segments.values().forEach(segment -> all.with(segment::release));
    }
  }

  private GroupIndex index(GroupId group) {
    GroupIndex index = groups.get(group);
    Invariant.check(index != null, "%s was never opened", group);
    return Objects.requireNonNull(index);
  }

  private void checkUsable() {
    if (!failure.isEmpty()) {
      String message = "the log in " + directory.path() + " can't be used: " + failure;
      Throwable cause = failureCause;
      throw cause == null ? new StorageException(message) : new StorageException(message, cause);
    }
  }

  private <T> T write(Supplier<T> action) {
    synchronized (writeLock) {
      checkUsable();
      try {
        return action.get();
      } catch (StorageException.Retryable e) {
        throw e;
      } catch (RuntimeException | Error e) {
        failureCause = e;
        failure = "an earlier operation failed: " + e;
        if (e instanceof StorageException damage) {
          distrustSummaries(damage);
        }
        throw e;
      }
    }
  }
}
