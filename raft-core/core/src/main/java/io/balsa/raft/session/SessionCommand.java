package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Optional;

/** An entry in the log of a {@link SessionStateMachine}: a user's command, or a session operation. */
sealed interface SessionCommand {
  /*
   *   +-----------+---------+------+----------------------------------------------------------+
   *   | magic  4  | version | kind |                                                          |
   *   +-----------+---------+------+----------------------------------------------------------+
   *                      open   1  | ttl 8 | sessionsMax 4 | commandsMax 4 | resultBytesMax 4 | nonce 8 | stamp 8 |
   *                   command   2  | session 8 | acknowledged 8 | stamp 8 | nonce 8 | number 8 | command |
   *                keep alive   3  | session 8 | acknowledged 8 | stamp 8 | nonce 8 |
   *                     close   4  | session 8 | acknowledged 8 | stamp 8 | nonce 8 |
   *           without session   5  | command |
   *
   * Numbers are big-endian. An entry without the magic number wasn't encoded by this class, and all versions of Balsa
   * skip it. An entry with an unknown version or kind was written by a newer version of Balsa, and replicas with that
   * version apply it. This replica therefore stops: if it skipped the entry, its state would diverge from the state of
   * the other replicas.
   */
  int MAGIC = 0xBA15A5E5;
  byte FORMAT_VERSION = 2;

  byte OPEN = 1;
  byte COMMAND = 2;
  byte KEEP_ALIVE = 3;
  byte CLOSE = 4;
  byte WITHOUT_SESSION = 5;

  /** Opens a session, whose id is the index of this entry. A duplicate entry opens an unused session, which expires. */
  record Open(SessionLimits limits, long nonce, long stamp) implements SessionCommand {
    Open(SessionLimits limits, long nonce) {
      this(limits, nonce, 0);
    }
  }

  /** A user's command. {@code number} is the command's position in the session, starting at 1. */
  record Numbered(Header header, long number, Bytes command) implements SessionCommand {}

  record KeepAlive(Header header) implements SessionCommand {}

  record Close(Header header) implements SessionCommand {}

  /** A command without a session. It takes effect each time it is committed. */
  record WithoutSession(Bytes command) implements SessionCommand {}

  /**
   * The fields that all commands of a session share.
   *
   * @param acknowledged the client has received the results of all commands up to this number
   * @param stamp the client's estimate of the log time; see {@link LogTime}
   * @param nonce the value from {@link Open}, which proves that the session is the sender's own: ids are public, and a
   *     restored or recreated group assigns them again. Only members may send 0, which matches any session
   */
  record Header(long session, long acknowledged, long stamp, long nonce) {
    Header(long session, long acknowledged, long stamp) {
      this(session, acknowledged, stamp, 0);
    }
  }

  default Bytes encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      DataOutputStream out = new DataOutputStream(bytes);
      out.writeInt(MAGIC);
      out.writeByte(FORMAT_VERSION);
      write(this, out);
    } catch (IOException e) {
      throw new AssertionError("writing to memory can't fail", e);
    }
    return Bytes.wrap(bytes.toByteArray());
  }

  private static void write(SessionCommand command, DataOutputStream out) throws IOException {
    if (command instanceof Open open) {
      out.writeByte(OPEN);
      open.limits().writeTo(out);
      out.writeLong(open.nonce());
      out.writeLong(open.stamp());
    } else if (command instanceof Numbered numbered) {
      write(COMMAND, numbered.header(), out);
      out.writeLong(numbered.number());
      numbered.command().writeTo((DataOutput) out);
    } else if (command instanceof KeepAlive keepAlive) {
      write(KEEP_ALIVE, keepAlive.header(), out);
    } else if (command instanceof Close close) {
      write(CLOSE, close.header(), out);
    } else if (command instanceof WithoutSession withoutSession) {
      out.writeByte(WITHOUT_SESSION);
      withoutSession.command().writeTo((DataOutput) out);
    }
  }

  private static void write(byte kind, Header header, DataOutputStream out) throws IOException {
    out.writeByte(kind);
    out.writeLong(header.session());
    out.writeLong(header.acknowledged());
    out.writeLong(header.stamp());
    out.writeLong(header.nonce());
  }

  /** Returns empty if the entry has no magic number. Throws {@link IllegalStateException} if its version is unknown. */
  static Optional<SessionCommand> decode(Bytes bytes) {
    try {
      DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()));
      if (in.readInt() != MAGIC) {
        return Optional.empty();
      }
      byte version = in.readByte();
      byte kind = in.readByte();
      if (version != FORMAT_VERSION || kind < OPEN || kind > WITHOUT_SESSION) {
        throw new IllegalStateException(
            "a session's command has version "
                + version
                + " and kind "
                + kind
                + ", which this older version of Balsa can't apply");
      }
      return Optional.of(read(kind, in));
    } catch (IOException | InvalidConfigException e) {
      return Optional.empty();
    }
  }

  private static SessionCommand read(byte kind, DataInputStream in) throws IOException {
    return switch (kind) {
      case OPEN -> new Open(SessionLimits.readFrom(in), in.readLong(), in.readLong());
      case COMMAND -> new Numbered(readHeader(in), in.readLong(), rest(in));
      case KEEP_ALIVE -> new KeepAlive(readHeader(in));
      case CLOSE -> new Close(readHeader(in));
      default -> new WithoutSession(rest(in));
    };
  }

  private static Header readHeader(DataInputStream in) throws IOException {
    return new Header(in.readLong(), in.readLong(), in.readLong(), in.readLong());
  }

  private static Bytes rest(DataInputStream in) throws IOException {
    return Bytes.wrap(in.readNBytes(in.available())); // readAllBytes allocates 8 KiB or more
  }
}
