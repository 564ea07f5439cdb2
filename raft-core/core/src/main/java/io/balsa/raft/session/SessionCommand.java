package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** An entry in the log of a {@link SessionStateMachine}: a user's command, or a session operation. */
sealed interface SessionCommand {
  /*
   *   +-----------+---------+------+----------------------------------------------------------+
   *   | magic  4  | version | kind |                                                          |
   *   +-----------+---------+------+----------------------------------------------------------+
   *                      open   1  | ttl 8 | sessionsMax 4 | commandsMax 4 | resultBytesMax 4 | nonce 8 |
   *                   command   2  | session 8 | acknowledged 8 | nonce 8 | number 8 | command |
   *                keep alive   3  | session 8 | acknowledged 8 | nonce 8 |
   *                     close   4  | session 8 | acknowledged 8 | nonce 8 |
   *           without session   5  | command |
   *                  withdraw   6  | session 8 | acknowledged 8 | nonce 8 | number 8 |
   *            report silence   7  | session 8 | changedAt 8 | ... for each session
   *                identified   8  | size 4 | caller's name in UTF-8 | an entry of kind 2 or 5 |
   *
   * Numbers are big-endian. An entry without the magic number wasn't encoded by this class, and all versions of Balsa
   * skip it. An entry with an unknown version or kind was written by a newer version of Balsa, and replicas with that
   * version apply it. This replica therefore stops: if it skipped the entry, its state would diverge from the state of
   * the other replicas.
   */
  int MAGIC = 0xBA15A5E5;
  byte FORMAT_VERSION = 3;

  byte OPEN = 1;
  byte COMMAND = 2;
  byte KEEP_ALIVE = 3;
  byte CLOSE = 4;
  byte WITHOUT_SESSION = 5;
  byte WITHDRAW = 6;
  byte REPORT_SILENCE = 7;
  byte IDENTIFIED = 8;

  /** Opens a session, whose id is the index of this entry. A duplicate entry opens an unused session, which expires. */
  record Open(SessionLimits limits, long nonce) implements SessionCommand {}

  /** An entry from the client of an open session. */
  sealed interface InSession extends SessionCommand {
    Header header();
  }

  /** A user's command. {@code number} is the command's position in the session, starting at 1. */
  record Numbered(Header header, long number, Bytes command) implements InSession {}

  /**
   * Uses up the sequence number of a command that its caller has given up, so that later commands can follow. If the command
   * itself has arrived first, returns its result.
   */
  record Withdraw(Header header, long number) implements InSession {}

  /** The leader's report of the sessions that have been unchanged for half of their TTL; see {@link SessionTable}. */
  record ReportSilence(List<Silent> sessions) implements SessionCommand {}

  /** A session that was last changed by the entry at the index {@code changedAt}. */
  record Silent(long session, long changedAt) {}

  record KeepAlive(Header header) implements InSession {}

  record Close(Header header) implements InSession {}

  /** A command without a session. It takes effect each time it is committed. */
  record WithoutSession(Bytes command) implements SessionCommand {}

  /**
   * A user's command with the name of its caller, which only a {@link SessionGateway} may add.
   *
   * @param command a {@link Numbered} or a {@link WithoutSession}
   */
  record Identified(String caller, SessionCommand command) implements SessionCommand {}

  /**
   * The fields that all commands of a session share.
   *
   * @param acknowledged the client has received the results of all commands up to this number
   * @param nonce the value from {@link Open}, which proves that the session is the sender's own: ids are public, and a
   *     restored or recreated group assigns them again. Only members may send 0, which matches any session
   */
  record Header(long session, long acknowledged, long nonce) {}

  default Bytes encode() {
    ByteBuffer out;
    switch (this) {
      case Open open -> {
        out = begin(OPEN, SessionLimits.BYTES + Long.BYTES);
        out.put(open.limits().encode()).putLong(open.nonce());
      }
      case Numbered numbered -> {
        out = begin(COMMAND, numbered.header(), Long.BYTES + numbered.command().size());
        numbered.command().writeTo(out.putLong(numbered.number()));
      }
      case Withdraw withdraw ->
          out = begin(WITHDRAW, withdraw.header(), Long.BYTES).putLong(withdraw.number());
      case ReportSilence report -> {
        out = begin(REPORT_SILENCE, 2 * Long.BYTES * report.sessions().size());
        for (Silent silent : report.sessions()) {
          out.putLong(silent.session()).putLong(silent.changedAt());
        }
      }
      case KeepAlive keepAlive -> out = begin(KEEP_ALIVE, keepAlive.header(), 0);
      case Close close -> out = begin(CLOSE, close.header(), 0);
      case WithoutSession(Bytes command) -> {
        out = begin(WITHOUT_SESSION, command.size());
        command.writeTo(out);
      }
      case Identified(String caller, SessionCommand command) -> {
        Bytes name = Bytes.utf8(caller);
        Bytes inner = command.encode();
        out = begin(IDENTIFIED, Integer.BYTES + name.size() + inner.size()).putInt(name.size());
        name.writeTo(out);
        inner.writeTo(out);
      }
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
    return begin(kind, 3 * Long.BYTES + restBytes)
        .putLong(header.session())
        .putLong(header.acknowledged())
        .putLong(header.nonce());
  }

  /** Returns empty if the entry has no magic number. Throws {@link IllegalStateException} if its version is unknown. */
  static Optional<SessionCommand> decode(Bytes bytes) {
    return decode(bytes.asByteBuffer(), true);
  }

  private static Optional<SessionCommand> decode(ByteBuffer in, boolean mayNameCaller) {
    try {
      if (in.getInt() != MAGIC) {
        return Optional.empty();
      }
      byte version = in.get();
      byte kind = in.get();
      if (version != FORMAT_VERSION || kind < OPEN || kind > IDENTIFIED) {
        throw new IllegalStateException(
            "a session's command has version "
                + version
                + " and kind "
                + kind
                + ", which this older version of Balsa can't apply");
      }
      if (kind == IDENTIFIED) {
        return mayNameCaller ? readIdentified(in) : Optional.empty();
      }
      return Optional.of(read(kind, in));
    } catch (BufferUnderflowException | InvalidConfigException e) {
      return Optional.empty();
    }
  }

  private static SessionCommand read(byte kind, ByteBuffer in) {
    return switch (kind) {
      case OPEN -> new Open(SessionLimits.readFrom(in), in.getLong());
      case COMMAND -> new Numbered(readHeader(in), in.getLong(), Bytes.copyOf(in));
      case WITHDRAW -> new Withdraw(readHeader(in), in.getLong());
      case REPORT_SILENCE -> readReport(in);
      case KEEP_ALIVE -> new KeepAlive(readHeader(in));
      case CLOSE -> new Close(readHeader(in));
      default -> new WithoutSession(Bytes.copyOf(in));
    };
  }

  private static Optional<SessionCommand> readIdentified(ByteBuffer in) {
    int size = in.getInt();
    if (size < 0 || size > in.remaining()) {
      return Optional.empty();
    }
    byte[] name = new byte[size];
    in.get(name);
    return decode(in, false).map(command -> new Identified(Bytes.wrap(name).toUtf8(), command));
  }

  private static ReportSilence readReport(ByteBuffer in) {
    List<Silent> sessions = new ArrayList<>();
    while (in.hasRemaining()) {
      sessions.add(new Silent(in.getLong(), in.getLong()));
    }
    return new ReportSilence(sessions);
  }

  private static Header readHeader(ByteBuffer in) {
    return new Header(in.getLong(), in.getLong(), in.getLong());
  }
}
