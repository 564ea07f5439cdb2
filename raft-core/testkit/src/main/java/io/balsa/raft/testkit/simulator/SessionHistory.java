package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** Follows the sessions of a committed log, without the application's state machine. */
final class SessionHistory {
  private final Recorder recorder = new Recorder();
  private final SessionStateMachine<Long> sessions =
      new SessionStateMachine<>(recorder, ResultCodec.LONG);
  private final SortedSet<Long> open = new TreeSet<>();
  private boolean isDuplicate;

  /** Applies the next entry of the log. */
  void apply(Entry entry) {
    recorder.isCalled = false;
    recorder.ended.clear();
    Object result = EntryResult.apply(sessions, entry);
    if (result instanceof SessionResult.Opened<?> opened) {
      open.add(opened.session());
    }
    open.removeAll(recorder.ended);
    isDuplicate = result instanceof SessionResult.Applied && !recorder.isCalled;
  }

  /** Returns the open sessions. */
  SortedSet<Long> open() {
    return Collections.unmodifiableSortedSet(open);
  }

  /** Returns the sessions that the last entry has ended. */
  List<Long> ended() {
    return List.copyOf(recorder.ended);
  }

  /** Returns whether the last entry has called the application's state machine. */
  boolean isCall() {
    return recorder.isCalled;
  }

  /** Returns whether the last entry has repeated an earlier command. */
  boolean isDuplicate() {
    return isDuplicate;
  }

  /** Takes the place of the application's state machine. */
  private static final class Recorder implements StateMachine<Long>, SessionListener {
    private final List<Long> ended = new ArrayList<>();
    private boolean isCalled;

    @Override
    public Long apply(EntryId id, Bytes command) {
      isCalled = true;
      return 0L;
    }

    @Override
    public void onSessionEnded(long session) {
      ended.add(session);
    }

    @Override
    public Snapshot capture() {
      return sink -> {};
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
  }
}
