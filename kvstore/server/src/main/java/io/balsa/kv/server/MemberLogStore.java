package io.balsa.kv.server;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.spi.LogStore;
import java.nio.file.Path;

/** Opens the log of a member. Stateless. */
final class MemberLogStore {
  /**
   * The size of a log segment. With smaller segments, more flushes would have to switch to a new file. With larger
   * ones, log compaction would free disk space later.
   */
  private static final long SEGMENT_BYTES = 16L << 20;

  private MemberLogStore() {}

  /** Opens the log and creates it if necessary. */
  static LogStore at(Path dir) {
    return FileLogStore.at(dir, SEGMENT_BYTES);
  }

  /** Like {@link #at}, but never flushes the log, for {@code --unsafe-no-fsync}. */
  static LogStore withoutFlush(Path dir) {
    return FileLogStore.on(Disk.ofSystemWithoutFlush(), dir, SEGMENT_BYTES);
  }
}
