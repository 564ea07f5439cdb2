package io.balsa.raft.session;

import io.balsa.raft.invariant.Invariant;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of all sessions. It depends only on the log, and is therefore byte-for-byte identical on all replicas after
 * the same entry (trap T6). Not thread-safe.
 */
final class SessionTable {
  /*
   * Sessions are ordered by the log time of their last entry, so the next ones to expire are at the front:
   *
   *     front  [s7 at 90] [s2 at 95] [s9 at 130]  back
   *
   * For each entry, the table removes sessions from the front until it reaches one that may stay. This takes amortized
   * constant time.
   *
   * All sessions expire after the same time, the longest TTL among them. With a TTL for each session, one stamp of a
   * session with a long TTL could advance the log time so far that all sessions with a short TTL expire.
   */
  private static final byte FORMAT_VERSION = 3;

  /** The sessions by id, in the order of their last entries. Each entry of a session moves the session to the end. */
  private final LinkedHashMap<Long, SessionState> sessions = new LinkedHashMap<>();

  private final LogTime time;

  /** The longest TTL of the sessions that were open when the latest one was opened. */
  private long ttlNanos;

  /** The sessions that ended since {@link #takeEnded}, in this order. Empty between two entries. */
  private List<Long> ended = List.of();

  /** Null unless the state machine is durable. */
  private @Nullable SessionJournal journal;

  SessionTable() {
    this(new LogTime(0), 0);
  }

  private SessionTable(LogTime time, long ttlNanos) {
    this.time = time;
    this.ttlNanos = ttlNanos;
  }

  void reportTo(SessionJournal newJournal) {
    journal = newJournal;
  }

  long logTime() {
    return time.now();
  }

  int size() {
    return sessions.size();
  }

  /** Opens a session, or returns false if the table is full. Never ends another session before its TTL. */
  boolean open(long session, SessionCommand.Open request) {
    if (journal != null) {
      journal.onOpened(session, request);
    }
    time.advance(request.stamp(), ttlNanos); // All sessions of a full table may be abandoned.
    expire();
    if (sessions.size() >= request.limits().sessionsMax()) {
      return false;
    }
    Invariant.check(!sessions.containsKey(session), "session %d was opened twice", session);
    add(new SessionState(session, request.nonce(), request.limits(), time.now()));
    long longest = sessions.values().stream().mapToLong(SessionState::ttlNanos).max().orElseThrow();
    if (longest
        < ttlNanos) { // The log time may have advanced in steps that are too long for the new TTL.
      forEach(each -> each.onEntry(time.now(), 0));
    }
    ttlNanos = longest;
    return true;
  }

  /** Processes a command's header, and decides whether to apply the command. */
  DuplicateCheck check(SessionCommand.Header header, long number) {
    SessionState session = touch(header);
    return session == null ? DuplicateCheck.EXPIRED : session.check(number);
  }

  /** Stores the outcome of a command that was passed to the state machine. */
  void applied(long session, long number, CommandOutcome outcome) {
    if (journal != null) {
      journal.onApplied(session, number, outcome);
    }
    SessionState state = sessions.get(session);
    if (state != null) {
      state.applied(number, outcome);
    }
  }

  /** Renews the session, and returns whether it exists. */
  boolean keepAlive(SessionCommand.Header header) {
    return touch(header) != null;
  }

  /** Removes the session, and returns whether it existed. */
  boolean close(SessionCommand.Header header) {
    if (touch(header) == null) {
      return false;
    }
    remove(header.session());
    return true;
  }

  void remove(long session) {
    if (journal != null) {
      journal.onRemoved(session);
    }
    sessions.remove(session);
    addEnded(session);
  }

  private void addEnded(long session) {
    if (ended.isEmpty()) {
      ended = new ArrayList<>();
    }
    ended.add(session);
  }

  /** Returns the sessions that were closed or have expired since the last call. */
  List<Long> takeEnded() {
    List<Long> taken = ended;
    ended = List.of();
    return taken;
  }

  private @Nullable SessionState touch(SessionCommand.Header header) {
    SessionState known = sessions.get(header.session());
    if (known != null && header.nonce() != 0 && header.nonce() != known.nonce()) {
      return null;
    }
    if (journal != null) {
      journal.onTouched(header);
    }
    time.advance(header.stamp(), ttlNanos);
    SessionState session = sessions.remove(header.session());
    if (session != null) {
      session.onEntry(time.now(), header.acknowledged());
      sessions.put(session.id(), session);
    }
    expire();
    return session;
  }

  private void expire() {
    Iterator<SessionState> oldest = sessions.values().iterator();
    while (oldest.hasNext()) {
      SessionState session = oldest.next();
      if (time.now() - session.lastEntryAt() <= ttlNanos) {
        return;
      }
      oldest.remove();
      addEnded(session.id());
    }
  }

  void add(SessionState session) {
    sessions.put(session.id(), session);
  }

  void forEach(Consumer<SessionState> visitor) {
    sessions.values().forEach(visitor);
  }

  SessionTable withoutSessions() {
    return new SessionTable(new LogTime(time.now()), ttlNanos);
  }

  SessionTable copy() {
    SessionTable copy = withoutSessions();
    forEach(session -> copy.add(session.copy()));
    return copy;
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeByte(FORMAT_VERSION);
    out.writeLong(ttlNanos);
    out.writeLong(time.now());
    out.writeInt(sessions.size());
    for (SessionState session : sessions.values()) {
      session.writeTo(out);
    }
  }

  /** Throws {@link IOException} if the format is unknown. */
  static SessionTable readFrom(DataInput in) throws IOException {
    byte version = in.readByte();
    if (version != FORMAT_VERSION) {
      throw new IOException(
          "the snapshot's session table has version " + version + ", expected " + FORMAT_VERSION);
    }
    long ttlNanos = in.readLong();
    SessionTable table = new SessionTable(new LogTime(in.readLong()), ttlNanos);
    for (int i = in.readInt(); i > 0; i--) {
      SessionState session = SessionState.readFrom(in);
      table.sessions.put(session.id(), session);
    }
    return table;
  }
}
