package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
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
    ByteBuffer out;
    if (this instanceof Open open) {
      out = begin(OPEN, SessionLimits.BYTES + 2 * Long.BYTES);
      out.put(open.limits().encode()).putLong(open.nonce()).putLong(open.stamp());
    } else if (this instanceof Numbered numbered) {
      out = begin(COMMAND, numbered.header(), Long.BYTES + numbered.command().size());
      numbered.command().writeTo(out.putLong(numbered.number()));
    } else if (this instanceof KeepAlive keepAlive) {
      out = begin(KEEP_ALIVE, keepAlive.header(), 0);
    } else if (this instanceof Close close) {
      out = begin(CLOSE, close.header(), 0);
    } else {
      Bytes command = ((WithoutSession) this).command();
      out = begin(WITHOUT_SESSION, command.size());
      command.writeTo(out);
    }
    return Bytes.wrap(out.array());
  }

  private static ByteBuffer begin(byte kind, int restBytes) {
    return ByteBuffer.allocate(Integer.BYTES + 2 + restBytes)
        .putInt(MAGIC)
        .put(FORMAT_VERSION)
        .put(kind);
  }

  private static ByteBuffer begin(byte kind, Header header, int restBytes) {
    return begin(kind, 4 * Long.BYTES + restBytes)
        .putLong(header.session())
        .putLong(header.acknowledged())
        .putLong(header.stamp())
        .putLong(header.nonce());
  }

  /** Returns empty if the entry has no magic number. Throws {@link IllegalStateException} if its version is unknown. */
  static Optional<SessionCommand> decode(Bytes bytes) {
    try {
      ByteBuffer in = bytes.asByteBuffer();
      if (in.getInt() != MAGIC) {
        return Optional.empty();
      }
      byte version = in.get();
      byte kind = in.get();
      if (version != FORMAT_VERSION || kind < OPEN || kind > WITHOUT_SESSION) {
        throw new IllegalStateException(
            "a session's command has version "
                + version
                + " and kind "
                + kind
                + ", which this older version of Balsa can't apply");
      }
      return Optional.of(read(kind, in));
    } catch (BufferUnderflowException | InvalidConfigException e) {
      return Optional.empty();
    }
  }

  private static SessionCommand read(byte kind, ByteBuffer in) {
    return switch (kind) {
      case OPEN -> new Open(SessionLimits.readFrom(in), in.getLong(), in.getLong());
      case COMMAND -> new Numbered(readHeader(in), in.getLong(), Bytes.copyOf(in));
      case KEEP_ALIVE -> new KeepAlive(readHeader(in));
      case CLOSE -> new Close(readHeader(in));
      default -> new WithoutSession(Bytes.copyOf(in));
    };
  }

  private static Header readHeader(ByteBuffer in) {
    return new Header(in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }
}
