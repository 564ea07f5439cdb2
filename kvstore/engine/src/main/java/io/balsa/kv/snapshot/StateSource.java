package io.balsa.kv.snapshot;

import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/** The origin of a new cluster's state: a file, or a moment in an archive. Not thread-safe. */
public interface StateSource {
  /** Receives the number of bytes processed so far and in total. */
  @FunctionalInterface
  interface Progress {
    void onProgress(long bytes, long total);
  }

  /** A text that differs for different states. For a file, its SHA-256 hash in hexadecimal. */
  String hash();

  /** The highest revision that the source knows beyond the state's; 0 if none. May be unknown before {@link #createState}. */
  default long highestRevision() {
    return 0;
  }

  /** Whether {@link #highestRevision} also covers the clusters that were restored from this source before. */
  default boolean knowsLaterHistories() {
    return false;
  }

  /** The time at which the source was last written; 0 if it doesn't tell. May be unknown before {@link #createState}. */
  default long writtenMillis() throws IOException {
    return 0;
  }

  /** Where the data began; never {@link DataOrigin#OWN}. */
  default DataOrigin origin() throws IOException {
    return DataOrigin.UNDATED;
  }

  /** The alarms that a restored cluster must keep, because they are about the data. */
  List<Alarm> alarms() throws IOException;

  /**
   * Creates a state directory with the content, and verifies every byte. Returns the result of the given function.
   *
   * @param use works with the new state. May run while the rest of the file is verified
   * @throws SnapshotException if the file is damaged; the caller must then delete the directory
   */
  <T> T createState(
      RaftRuntime runtime, Path directory, KvStateConfig config, Progress progress, Supplier<T> use)
      throws IOException;
}
