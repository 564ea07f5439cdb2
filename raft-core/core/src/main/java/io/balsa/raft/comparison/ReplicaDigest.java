package io.balsa.raft.comparison;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.OptionalLong;

/**
 * What a replica has computed up to the beginning of a round.
 *
 * @param results the digest of all results, refusals and events
 * @param state empty if the state machine has provided no digest
 */
public record ReplicaDigest(long results, OptionalLong state) {
  public boolean matches(ReplicaDigest other) {
    return results == other.results
        && (state.isEmpty() || other.state.isEmpty() || state.equals(other.state));
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeLong(results);
    out.writeBoolean(state.isPresent());
    if (state.isPresent()) {
      out.writeLong(state.getAsLong());
    }
  }

  static ReplicaDigest readFrom(DataInput in) throws IOException {
    return new ReplicaDigest(
        in.readLong(), in.readBoolean() ? OptionalLong.of(in.readLong()) : OptionalLong.empty());
  }
}
