package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** A session state machine and the log of one term that is applied to it. */
final class Replica {
  final Journal journal = new Journal();
  private final SessionStateMachine<String> machine =
      new SessionStateMachine<>(journal, ResultCodec.UTF8);
  private long index;
  long term = 1;

  static final SessionLimits LIMITS = SessionLimits.DEFAULT;

  long index() {
    return index;
  }

  int sessions() {
    return machine.sessions();
  }

  SessionResult<String> apply(Bytes command) {
    return applyAll(List.of(command)).get(0);
  }

  SessionResult<String> apply(SessionCommand command) {
    return apply(command.encode());
  }

  List<SessionResult<String>> applyAll(List<Bytes> commands) {
    List<Entry> entries = new ArrayList<>();
    for (Bytes command : commands) {
      entries.add(Entry.command(new EntryId(term, ++index), command).withTime(1000 * index));
    }
    return machine.applyAll(entries, new EntryId(term, index));
  }

  long open(SessionLimits limits) {
    return ((SessionResult.Opened<String>) apply(new SessionCommand.Open(limits, 7))).session();
  }

  long open() {
    return open(LIMITS);
  }

  /** Applies the command {@code number} of the session, whose text is unique. */
  SessionResult<String> command(long session, long acknowledged, long number) {
    return apply(numbered(session, acknowledged, number));
  }

  static SessionCommand numbered(long session, long acknowledged, long number) {
    return new SessionCommand.Numbered(
        new SessionCommand.Header(session, acknowledged, 0),
        number,
        Bytes.utf8("s" + session + "c" + number));
  }

  SessionResult<String> keepAlive(long session) {
    return apply(new SessionCommand.KeepAlive(new SessionCommand.Header(session, 0, 0)));
  }

  SessionResult<String> close(long session) {
    return apply(new SessionCommand.Close(new SessionCommand.Header(session, 0, 0)));
  }

  SessionResult<String> withdraw(long session, long number) {
    return apply(new SessionCommand.Withdraw(new SessionCommand.Header(session, 0, 0), number));
  }

  void reportSilence(long session, long changedAt) {
    apply(silence(session, changedAt));
  }

  static SessionCommand silence(long session, long changedAt) {
    return new SessionCommand.ReportSilence(List.of(new SessionCommand.Silent(session, changedAt)));
  }

  Bytes capture() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (var snapshot = machine.capture()) {
      snapshot.writeTo(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Bytes.wrap(bytes.toByteArray());
  }

  /** Returns another replica restored from a snapshot of this one. */
  Replica restored() {
    Replica other = new Replica();
    other.index = index;
    other.term = term;
    try {
      other.machine.restore(
          SnapshotMeta.NONE,
          new DataInputStream(new ByteArrayInputStream(capture().toByteArray())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return other;
  }
}
