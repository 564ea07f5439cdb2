package io.balsa.kv.maintenance.snapshot;

import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A file that contains the state of a cluster: a snapshot of Balsa or a database of etcd. Not thread-safe. */
public interface SavedState extends AutoCloseable {

  /** Receives the number of bytes processed so far and in total. */
  @FunctionalInterface
  interface Progress {
    void onProgress(long bytes, long total);
  }

  /** The SHA-256 hash of the content in hexadecimal. */
  String hash();

  /** The size of the file. */
  long bytes() throws IOException;

  /** The version of the server that wrote the file, or a description of it. */
  String version() throws IOException;

  /** The member that wrote the file; empty if the file doesn't name it. */
  Optional<SnapshotEncoder.Origin> savedBy();

  /** Whether the file was written by etcd, so that its clients continue with the revisions in it. */
  boolean isFromEtcd() throws IOException;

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

  @Override
  void close() throws IOException;
}
