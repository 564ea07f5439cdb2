package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.log.SegmentedLog;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A log store in plain files. All groups of a host share one sequence of segment files with checksums. Writes that are
 * pending at the same time share one fsync. After a failure, the store accepts only {@link #close}.
 */
public final class FileLogStore implements LogStore {
  /** The default size of a segment file. */
  public static final long SEGMENT_BYTES = 64L << 20;

  private final SegmentedLog log;

  private FileLogStore(SegmentedLog log) {
    this.log = log;
  }

  /** Opens or creates a log with segments of 64 MiB. */
  public static FileLogStore at(Path directory) {
    return at(directory, SEGMENT_BYTES);
  }

  /**
   * Opens or creates a log.
   *
   * @param segmentBytes the size of a segment file; a record that exceeds this size is stored in a larger file
   * @throws io.balsa.raft.model.StorageException if the directory is in use, corrupt, or not a log; the directory is
   *     then left unchanged
   */
  public static FileLogStore at(Path directory, long segmentBytes) {
    return on(Disk.ofSystem(), directory, segmentBytes);
  }

  /** Like {@link #at(Path, long)}, but on the given disk. */
  public static FileLogStore on(Disk disk, Path directory, long segmentBytes) {
    return new FileLogStore(SegmentedLog.on(disk, directory, segmentBytes));
  }

  @Override
  public Optional<Bytes> readIdentity() {
    return log.readIdentity();
  }

  @Override
  public void writeIdentity(Bytes identity) {
    log.writeIdentity(identity);
  }

  @Override
  public SortedMap<GroupId, HardState> groups() {
    return log.groups();
  }

  @Override
  public RestoredState open(GroupId group) {
    return log.open(group);
  }

  @Override
  public void persist(List<PersistBatch> batches) {
    log.persist(batches);
  }

  @Override
  public long sizeBytes(GroupId group, long fromIndex, long toIndex) {
    return log.sizeBytes(group, fromIndex, toIndex);
  }

  @Override
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    return log.read(group, fromIndex, toIndex, bytesMax);
  }

  @Override
  public void compact(GroupId group, SnapshotMeta base) {
    log.compact(group, base);
  }

  @Override
  public void close() {
    log.close();
  }
}
