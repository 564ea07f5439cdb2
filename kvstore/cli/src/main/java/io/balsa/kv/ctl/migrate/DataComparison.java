package io.balsa.kv.ctl.migrate;

import com.google.common.collect.Iterators;
import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.HashKVResponse;
import io.grpc.StatusRuntimeException;

/** Compares the data of a standby cluster and its source, and changes neither. Stateless. */
final class DataComparison {
  static final String ADVICE =
      "check --from-cluster and --endpoints, or restore the standby cluster again from a new snapshot";

  private DataComparison() {}

  /**
   * Returns true if the data at a revision is equal, and false if a cluster has compacted that revision.
   *
   * @throws CtlException if the data differs
   */
  static boolean proveEqual(SourceCluster source, StandbyCluster standby, long revision) {
    try {
      if (hasEqualHistory(source, standby, revision)
          || Iterators.elementsEqual(source.keys(revision), standby.keys(revision))) {
        return true;
      }
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.COMPACTED)) {
        return false;
      }
      throw e;
    }
    throw difference(revision);
  }

  /** Returns true if both clusters' checksums are equal, and false if they don't cover the same revisions. Throws if they differ. */
  private static boolean hasEqualHistory(
      SourceCluster source, StandbyCluster standby, long revision) {
    try {
      HashKVResponse theirs = source.hash(revision);
      HashKVResponse ours = standby.hash(revision);
      boolean isComparable = theirs.getCompactRevision() == ours.getCompactRevision();
      if (isComparable && theirs.getHash() != ours.getHash()) {
        throw difference(revision);
      }
      return isComparable;
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.COMPACTED)) {
        return false; // etcd may refuse the checksum at the compacted revision, which is readable.
      }
      throw e;
    }
  }

  private static CtlException difference(long revision) {
    return new CtlException(
        "the data of the clusters differs at revision %d: %s".formatted(revision, ADVICE));
  }
}
