package io.balsa.kv.snapshot;

import java.io.IOException;
import java.util.Optional;

/** A file that contains the state of a cluster: a snapshot of Balsa or a database of etcd. Not thread-safe. */
public interface SavedState extends StateSource, AutoCloseable {

  /** The size of the file. */
  long bytes() throws IOException;

  /** The version of the server that wrote the file, or a description of it. */
  String version() throws IOException;

  /** The member that wrote the file; empty if the file doesn't name it. */
  Optional<SnapshotEncoder.Origin> savedBy();

  /** Whether the file was written by etcd, so that its clients continue with the revisions in it. */
  boolean isFromEtcd() throws IOException;

  @Override
  default long defaultBump() throws IOException {
    return isFromEtcd() ? 0 : USUAL_BUMP;
  }

  @Override
  void close() throws IOException;
}
