package io.balsa.raft.comparison;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.OptionalLong;

/**
 * The checksums of a replica's results and state at the beginning of a comparison round.
 *
 * @param results the digest of all results, refusals and events
 * @param state empty if the state machine has provided no digest
 */
public record ReplicaDigest(long results, OptionalLong state, Kind kind) {
  /** What the digest of the state covers. The ordinals are stored. */
  public enum Kind {
    CONTENT,
    /** The digest covers the writes that led to the state, so it can differ between equal states. */
    WRITES,
    /** There is no digest, because the state machine has thrown an exception. */
    FAILED
  }

  public boolean matches(ReplicaDigest other) {
    return results == other.results
        && (state.isEmpty() || other.state.isEmpty() || state.equals(other.state));
  }

  /**
   * Returns whether the results are equal, and the state digests differ although at least one covers only writes. Only digests of
   * the full content can then tell whether the replicas agree.
   */
  public boolean isInconclusive(ReplicaDigest other) {
    return results == other.results
        && !matches(other)
        && (kind == Kind.WRITES || other.kind == Kind.WRITES);
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeLong(results);
    out.writeBoolean(state.isPresent());
    if (state.isPresent()) {
      out.writeLong(state.getAsLong());
    }
    out.writeByte(kind.ordinal());
  }

  static ReplicaDigest readFrom(DataInput in) throws IOException {
    return new ReplicaDigest(
        in.readLong(),
        in.readBoolean() ? OptionalLong.of(in.readLong()) : OptionalLong.empty(),
        Kind.values()[in.readByte()]);
  }
}
