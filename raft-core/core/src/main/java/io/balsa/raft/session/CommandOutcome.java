package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * The outcome of a session's command, as the session table stores it.
 *
 * @param usesSession whether the command has called {@code CommandContext.session()}
 * @param content the encoded result, or the reason for the refusal
 */
record CommandOutcome(Kind kind, boolean usesSession, Bytes content) {
  enum Kind {
    RESULT,
    REFUSAL,
    EVICTED
  }

  static CommandOutcome result(Bytes encoded, boolean usesSession) {
    return new CommandOutcome(Kind.RESULT, usesSession, encoded);
  }

  static CommandOutcome refusal(String reason) {
    return new CommandOutcome(Kind.REFUSAL, false, Bytes.utf8(reason));
  }

  /** Returns the outcome without its content. A refusal keeps its kind, and any other outcome is marked as evicted. */
  CommandOutcome evicted() {
    return new CommandOutcome(kind == Kind.REFUSAL ? kind : Kind.EVICTED, usesSession, Bytes.EMPTY);
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeByte(
        switch (kind) {
          case RESULT -> 0;
          case REFUSAL -> 1;
          case EVICTED -> 2;
        });
    out.writeBoolean(usesSession);
    out.writeInt(content.size());
    content.writeTo(out);
  }

  static CommandOutcome readFrom(DataInput in) throws IOException {
    Kind kind =
        switch (in.readByte()) {
          case 0 -> Kind.RESULT;
          case 1 -> Kind.REFUSAL;
          case 2 -> Kind.EVICTED;
          default ->
              throw new IOException("a newer version of Balsa wrote the outcome of a command");
        };
    boolean usesSession = in.readBoolean();
    byte[] content = new byte[in.readInt()];
    in.readFully(content);
    return new CommandOutcome(kind, usesSession, Bytes.wrap(content));
  }
}
