package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.StoreFormatFile;
import io.balsa.raft.file.log.ReadOnlyLog;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A read-only view of the {@link FileLogStore} of a stopped node, for diagnostic tools. Verifies every record, and repairs
 * nothing. The log stays locked until the view is closed. Not thread-safe.
 */
public final class FileLogAudit implements AutoCloseable {
  /**
   * A problem in the log.
   *
   * @param isCorruption true for corrupt durable data; false for the remains of a crash, which the next start repairs
   * @param description a text with the file and offset, or the group and index
   */
  public record Finding(boolean isCorruption, String description) {}

  private static final long CHUNK_BYTES = 1 << 20;

  private final ReadOnlyLog log;

  private FileLogAudit(ReadOnlyLog log) {
    this.log = log;
  }

  /** Returns whether the directory contains a log, or the remains of one. */
  public static boolean isLog(Disk disk, Path directory) {
    return ReadOnlyLog.isLog(disk, directory);
  }

  /**
   * Returns the id that a log got at its creation, as 16 hexadecimal digits. Empty if the directory contains no log, or if
   * the id is damaged. Takes no lock, and writes nothing.
   */
  public static Optional<String> findId(Disk disk, Path directory) throws IOException {
    return StoreFormatFile.findId(disk, directory);
  }

  /** Throws {@link StorageException} if the directory isn't a log, has another format, or is in use. */
  public static FileLogAudit open(Disk disk, Path directory) {
    return new FileLogAudit(ReadOnlyLog.open(disk, directory));
  }

  /** Returns the bytes of {@link FileLogStore#readIdentity}, and throws like it. */
  public Optional<Bytes> identity() {
    return log.identity();
  }

  public boolean isDamaged() {
    return log.corruption().isPresent();
  }

  public List<Finding> findings() {
    return Stream.concat(
            log.corruption().stream().map(text -> new Finding(true, text)),
            log.notes().stream().map(text -> new Finding(false, text)))
        .toList();
  }

  /**
   * Returns the recoverable state of each group, with the incarnation of its last start. If the log is corrupt, the
   * state includes only the records before the corruption. Groups whose state can't be determined are omitted.
   */
  public SortedMap<GroupId, RestoredState> groups() {
    return log.groups();
  }

  /** Returns entries like {@link FileLogStore#read}. */
  public List<Entry> read(GroupId group, long fromIndex, long toIndex, long bytesMax) {
    return log.read(group, fromIndex, toIndex, bytesMax);
  }

  /** Reads the readable entries from {@code fromIndex} to {@code toIndex} (exclusive), about a MiB at a time. */
  public void readChunks(
      GroupId group, long fromIndex, long toIndex, Consumer<List<Entry>> action) {
    List<Entry> chunk;
    for (long next = fromIndex; next < toIndex; next += chunk.size()) {
      chunk = read(group, next, toIndex, CHUNK_BYTES);
      if (chunk.isEmpty()) {
        return;
      }
      action.accept(chunk);
    }
  }

  @Override
  public void close() {
    log.close();
  }
}
