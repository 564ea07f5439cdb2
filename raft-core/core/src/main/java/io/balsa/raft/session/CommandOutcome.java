package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * The outcome of a session's command, as the session table stores it.
 *
 * @param isRefusal whether the state machine has refused the command
 * @param content the encoded result, or the reason for the refusal
 */
record CommandOutcome(boolean isRefusal, Bytes content) {
  static CommandOutcome result(Bytes encoded) {
    return new CommandOutcome(false, encoded);
  }

  static CommandOutcome refusal(String reason) {
    return new CommandOutcome(true, Bytes.utf8(reason));
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeBoolean(isRefusal);
    out.writeInt(content.size());
    content.writeTo(out);
  }

  static CommandOutcome readFrom(DataInput in) throws IOException {
    boolean isRefusal = in.readBoolean();
    byte[] content = new byte[in.readInt()];
    in.readFully(content);
    return new CommandOutcome(isRefusal, Bytes.wrap(content));
  }
}
