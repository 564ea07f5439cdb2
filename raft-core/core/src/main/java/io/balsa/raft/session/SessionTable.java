package io.balsa.raft.session;

import io.balsa.raft.expiry.LeaseTimer;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.session.SessionCommand.Header;
import io.balsa.raft.session.SessionState.Progress;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of all sessions. It depends only on the log, and is therefore byte-for-byte identical on all replicas after
 * the same entry (trap T6). Not thread-safe.
 */
final class SessionTable {
  /*
   * A session expires with the second report of its silence in one term:
   *
   *     last entry of the client        first report         second report: the session ends
   *               ├────── half the TTL ──────┼────── half the TTL ──────┤
   *
   * Silence alone proves nothing, because the group may have been unable to commit the client's keep-alives. Such an outage also
   * delays the first report. Once that is committed, the group is known to work, and the client has half a TTL to renew. A new
   * term shows another interruption, so it begins with a first report again.
   */
  private static final byte FORMAT_VERSION = 4;

  private final TreeMap<Long, SessionState> sessions = new TreeMap<>();

  /** The sessions that ended since {@link #takeEnded}, in this order. Empty between two entries. */
  private List<Long> ended = List.of();

  /** Records the changes of this table for storage. Null unless the state machine is durable. */
  private @Nullable SessionJournal journal;

  /** Measures how long each session has been silent. Null in a copy, and while the table is being loaded. */
  private @Nullable LeaseTimer<Long> timer;

  /** Returns a timer with which the leader reports sessions without activity, so that they expire. */
  static LeaseTimer<Long> newTimer() {
    return new LeaseTimer<>(SessionTable::report, status -> false);
  }

  private static Bytes report(List<LeaseTimer.Age<Long>> due) {
    var silent = due.stream().map(age -> new SessionCommand.Silent(age.id(), age.state()));
    return new SessionCommand.ReportSilence(silent.toList()).encode();
  }

  void reportTo(SessionJournal newJournal) {
    journal = newJournal;
  }

  /** Lets the timer watch the sessions of this table, instead of those of an earlier one. */
  void expireWith(LeaseTimer<Long> newTimer) {
    timer = newTimer;
    newTimer.forgetAll();
    forEach(this::watch);
  }

  private void watch(SessionState session) {
    if (timer != null) {
      timer.watch(session.id(), session.progress().changedAt(), session.ttlNanos() / 2);
    }
  }

  int size() {
    return sessions.size();
  }

  /** Opens a session, or returns false if the table is full. */
  boolean open(long index, SessionCommand.Open request) {
    if (sessions.size() >= request.limits().sessionsMax()) {
      return false;
    }
    Invariant.check(!sessions.containsKey(index), "session %d was opened twice", index);
    add(new SessionState(index, request.nonce(), request.limits(), new Progress(0, 0, index, 0)));
    return true;
  }

  /**
   * Renews the session, and decides whether a command is new and must be applied. {@link DuplicateCheck#APPLY} uses up the
   * command's sequence number.
   */
  DuplicateCheck accept(long index, Header header, long number) {
    SessionState session = find(header);
    if (session == null) {
      return DuplicateCheck.EXPIRED;
    }
    Progress before = session.progress();
    if (header.acknowledged() > before.lastNumber()) {
      // Ends the session, because a recovery or restore has lost commands whose results the client
      // has already received.
      remove(session.id());
      return DuplicateCheck.EXPIRED;
    }
    long acknowledged = Math.max(before.acknowledged(), header.acknowledged());
    DuplicateCheck check = session.check(number, acknowledged);
    long lastNumber = check == DuplicateCheck.APPLY ? number : before.lastNumber();
    advance(session.id(), new Progress(acknowledged, lastNumber, index, 0));
    return check;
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
  boolean keepAlive(long index, Header header) {
    return accept(index, header, 0) != DuplicateCheck.EXPIRED;
  }

  /** Removes the session, and returns whether it existed. */
  boolean close(Header header) {
    if (find(header) == null) {
      return false;
    }
    remove(header.session());
    return true;
  }

  void onSilent(EntryId report, SessionCommand.Silent silent) {
    SessionState session = sessions.get(silent.session());
    if (session == null || session.progress().changedAt() != silent.changedAt()) {
      return;
    }
    Progress last = session.progress();
    if (last.silentInTerm() == report.term()) {
      remove(session.id());
    } else {
      advance(
          session.id(),
          new Progress(last.acknowledged(), last.lastNumber(), report.index(), report.term()));
    }
  }

  private @Nullable SessionState find(Header header) {
    SessionState known = sessions.get(header.session());
    return known != null && (header.nonce() == 0 || header.nonce() == known.nonce()) ? known : null;
  }

  void add(SessionState session) {
    if (journal != null) {
      journal.onAdded(session.copy());
    }
    sessions.put(session.id(), session);
    watch(session);
  }

  void advance(long id, Progress progress) {
    if (journal != null) {
      journal.onAdvanced(id, progress);
    }
    SessionState session = Objects.requireNonNull(sessions.get(id));
    session.advance(progress);
    watch(session);
  }

  void remove(long session) {
    if (journal != null) {
      journal.onRemoved(session);
    }
    if (timer != null) {
      timer.forget(session);
    }
    sessions.remove(session);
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

  void forEach(Consumer<SessionState> visitor) {
    sessions.values().forEach(visitor);
  }

  SessionTable copy() {
    SessionTable copy = new SessionTable();
    forEach(session -> copy.add(session.copy()));
    return copy;
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeByte(FORMAT_VERSION);
    out.writeInt(sessions.size());
    for (SessionState session : sessions.values()) {
      session.writeTo(out);
    }
  }

  /** Throws an {@link UnsupportedFormatException} if the format is unknown. */
  static SessionTable readFrom(DataInput in) throws IOException {
    UnsupportedFormatException.check(
        "the snapshot", "session format", in.readByte(), FORMAT_VERSION);
    SessionTable table = new SessionTable();
    for (int i = in.readInt(); i > 0; i--) {
      table.add(SessionState.readFrom(in));
    }
    return table;
  }
}
