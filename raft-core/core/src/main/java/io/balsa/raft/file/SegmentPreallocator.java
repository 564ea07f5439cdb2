package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileCalls;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.LoggerFactory;

/**
 * Prepares the file of the next segment in advance. All blocks of the file are already allocated, so that a flush
 * writes only data and no file metadata. Reuses the files of deleted segments if possible, because filling a new file
 * with zeros doubles the amount of data written. The log writer thread calls this class, and a background thread fills
 * new files.
 */
final class SegmentPreallocator implements AutoCloseable {
  /** The size of each write that fills a new file with zeros. A few large writes are faster than many small ones. */
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(64 << 10);

  /** The maximum total size of the files that are kept for reuse. A single file may exceed this limit. */
  private static final long RECYCLED_BYTES_MAX = 64L << 20;

  private static final String RECYCLED_SUFFIX = ".used";

  private final Path path;
  private final long segmentBytes;
  private final Disk disk;
  private final Deque<PreparedFile> recycled = new ArrayDeque<>();
  private CompletableFuture<PreparedFile> next;

  /** A preallocated file and its temporary name. The file contains zeros or obsolete records. */
  record PreparedFile(Path path, Disk.File file) {}

  SegmentPreallocator(Disk disk, Path directory, long segmentBytes) {
    this.disk = disk;
    this.path = directory.resolve("spare.tmp");
    this.segmentBytes = segmentBytes;
    deleteRecycled(directory);
    this.next = make(segmentBytes);
  }

  long segmentBytes() {
    return segmentBytes;
  }

  /** Deletes recycled files: after a restore from a backup, their old records could become valid again. */
  private void deleteRecycled(Path directory) {
    try {
      for (String name : disk.list(directory)) {
        if (name.endsWith(RECYCLED_SUFFIX)) {
          disk.delete(directory.resolve(name));
        }
      }
    } catch (IOException e) {
      throw new StorageException("can't delete recycled segments in " + directory + ": " + e, e);
    }
  }

  /**
   * Renames the file of a deleted segment and keeps it for reuse. The caller must make the new name durable before it
   * calls {@link #take}. Otherwise, a power failure could restore the old name after the segment was overwritten.
   *
   * @return false if the file isn't kept for reuse; the segment is then unchanged
   */
  boolean recycle(Segment segment) {
    boolean room = recycled.isEmpty() || (recycled.size() + 1) * segmentBytes <= RECYCLED_BYTES_MAX;
    if (!room || segment.size() != segmentBytes) {
      return false;
    }
    Optional<Disk.File> file = segment.retire();
    if (file.isEmpty()) {
      return false;
    }
    Path name = segment.path().resolveSibling(segment.path().getFileName() + RECYCLED_SUFFIX);
    recycled.add(new PreparedFile(name, file.get()));
    FileCalls.run("rename", segment.path(), () -> disk.rename(segment.path(), name));
    return true;
  }

  /**
   * Returns a file of at least the given size. The caller renames it and then calls {@link #prepareNext}. If the
   * preallocation in the background has failed, this method tries again, because disk space may have become available.
   *
   * @throws StorageException.Retryable if the disk is full; the call can be repeated
   */
  PreparedFile take(long bytesMin) {
    try {
      Optional<PreparedFile> ready = next.handle((file, e) -> Optional.ofNullable(file)).join();
      // Checks the file through its path instead of its open handle, because a job that cleans up
      // temporary files may have deleted it.
      if (ready.isPresent()
          && disk.stat(ready.get().path())
              .filter(file -> file.sizeBytes() >= bytesMin)
              .isPresent()) {
        return ready.get();
      }
      if (ready.isPresent()) {
        remove(ready.get());
      }
      next = make(Math.max(segmentBytes, bytesMin));
      return next.join();
    } catch (CompletionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw StorageException.ofRepeatable(String.valueOf(cause.getMessage()), cause);
    } catch (IOException e) {
      throw StorageException.ofRepeatable("can't delete " + path + ": " + e, e);
    }
  }

  /** Prepares the next file. Rename the previous file first, because a new file has the same temporary name. */
  void prepareNext() {
    next =
        recycled.isEmpty()
            ? make(segmentBytes)
            : CompletableFuture.completedFuture(recycled.remove());
  }

  private CompletableFuture<PreparedFile> make(long bytes) {
    return CompletableFuture.supplyAsync(
        () -> new PreparedFile(path, fill(bytes)), disk.background());
  }

  private Disk.File fill(long bytes) {
    try {
      Disk.File file = disk.open(path, Disk.Access.TRUNCATE);
      try {
        ByteBuffer zeros = ZEROS.duplicate();
        for (long at = 0; at < bytes; at += zeros.limit()) {
          zeros.clear().limit((int) Math.min(zeros.capacity(), bytes - at));
          file.writeFully(zeros, at);
        }
        file.force();
        return file;
      } catch (IOException | RuntimeException e) {
        file.close();
        disk.delete(path); // An incomplete file would occupy the last free blocks of a full disk.
        throw e;
      }
    } catch (IOException e) {
      throw new StorageException("can't create " + path + ": " + e, e);
    }
  }

  private void remove(PreparedFile ready) throws IOException {
    ready.file().close();
    if (disk.exists(ready.path())) {
      disk.delete(ready.path());
    }
  }

  @Override
  public void close() {
    try {
      for (PreparedFile used : recycled) {
        remove(used);
      }
      remove(next.join());
    } catch (CompletionException | IOException e) {
      // The failure is harmless: the files contain no live data, and the next start deletes or
      // overwrites them.
      LoggerFactory.getLogger(SegmentPreallocator.class)
          .debug("can't delete the preallocated segments", e);
    }
  }
}
