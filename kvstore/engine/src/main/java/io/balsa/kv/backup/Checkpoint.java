package io.balsa.kv.backup;

import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.raft.model.Bytes;
import java.nio.ByteBuffer;

/** The revision and the state hash after a log entry. A replay of the archive must reach the same ones. */
public record Checkpoint(long index, long revision, long hash) {

  public static Checkpoint of(KvStateMachine state) {
    AppliedStateRow now = state.applied();
    return new Checkpoint(now.applied().index(), now.revision(), now.hash());
  }

  public Bytes encode() {
    return Bytes.wrap(
        ByteBuffer.allocate(3 * Long.BYTES).putLong(index).putLong(revision).putLong(hash).array());
  }

  public static Checkpoint decode(Bytes encoded) {
    ByteBuffer in = encoded.asByteBuffer();
    return new Checkpoint(in.getLong(), in.getLong(), in.getLong());
  }
}
