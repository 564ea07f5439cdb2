package io.balsa.kv.model;

import io.balsa.raft.model.Founding;
import java.util.Optional;

/**
 * The Raft cluster in which a store's data began. Restores pass it on, so it tells the age of the data, whereas the id of a restored
 * cluster tells only the time of the restore (decision 104).
 *
 * @param raftCluster 0 for {@link #OWN}
 */
public record DataOrigin(long raftCluster) {
  /** The data began in the cluster that holds it, as far as is known. */
  public static final DataOrigin OWN = new DataOrigin(0);

  /** The data stems from etcd, or from a source that names no cluster. */
  public static final DataOrigin UNDATED = new DataOrigin(1);

  /**
   * Returns the origin of a copy of this data, which is never {@link #OWN}.
   *
   * @param holder the Raft cluster that holds the data; 0 if unknown
   */
  public DataOrigin ofCopyFrom(long holder) {
    return raftCluster != 0 ? this : holder != 0 ? new DataOrigin(holder) : UNDATED;
  }

  /** Data without a date counts as older than any cluster with one. */
  public boolean isOlderThan(long cluster) {
    Optional<Founding> began = Founding.of(raftCluster);
    return Founding.of(cluster)
        .filter(other -> began.isEmpty() || began.get().unixSeconds() < other.unixSeconds())
        .isPresent();
  }
}
