package io.balsa.kv.maintenance;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The free space on a member's disk. A member must stop when the disk is too full for its Raft log. Therefore, when
 * only a reserve is left, the member rejects writes that need space. The reserve suffices to raise an alarm, delete
 * keys and compact. Thread-safe.
 */
public interface FreeDiskSpace {
  long usableBytes();

  long reserveBytes();

  /** Returns the free space without the reserve; negative if the reserve is in use. */
  default long headroomBytes() {
    return usableBytes() - reserveBytes();
  }

  /** Measures the disk that contains an existing directory. The reserve is 5 % of the disk, but at most 64 MiB. */
  static FreeDiskSpace of(Path directory) {
    try {
      return new OfStore(Files.getFileStore(directory));
    } catch (IOException e) {
      throw new UncheckedIOException("can't determine the file system of " + directory, e);
    }
  }

  /** Measures the disks of the state and of the Raft log, and reports the one with less free space. */
  static FreeDiskSpace of(Path state, Path log) {
    // A log in the data directory may not exist yet, and is on the same disk as the state.
    return Files.exists(log) ? new LeastOf(of(state), of(log)) : of(state);
  }

  /** Reports the disk with less free space above its reserve. */
  record LeastOf(FreeDiskSpace first, FreeDiskSpace second) implements FreeDiskSpace {
    private FreeDiskSpace least() {
      return first.headroomBytes() <= second.headroomBytes() ? first : second;
    }

    @Override
    public long usableBytes() {
      return least().usableBytes();
    }

    @Override
    public long reserveBytes() {
      return least().reserveBytes();
    }

    @Override
    public long headroomBytes() {
      return Math.min(first.headroomBytes(), second.headroomBytes());
    }
  }

  /** Measures the free space that the operating system reports for a file store. */
  final class OfStore implements FreeDiskSpace {
    private static final Logger LOG = LoggerFactory.getLogger(FreeDiskSpace.class);
    private static final long RESERVE_BYTES_MAX = 64L << 20;

    private final FileStore store;
    private final long reserveBytes;

    /** False if the file system reports a size of 0, which means that its free space is unknown. */
    private final boolean isMeasured;

    private volatile long usableBytes;

    private OfStore(FileStore store) throws IOException {
      this.store = store;
      long total = store.getTotalSpace();
      this.isMeasured = total > 0;
      this.reserveBytes = Math.min(RESERVE_BYTES_MAX, total / 20);
      this.usableBytes = store.getUsableSpace();
    }

    /** Returns the previous value if the measurement fails, or {@link Long#MAX_VALUE} if the disk reports no size. */
    @Override
    public long usableBytes() {
      if (!isMeasured) {
        return Long.MAX_VALUE;
      }
      try {
        usableBytes = store.getUsableSpace();
      } catch (IOException e) {
        LOG.debug("failed to measure the free space on {}", store, e);
      }
      return usableBytes;
    }

    @Override
    public long reserveBytes() {
      return reserveBytes;
    }
  }
}
