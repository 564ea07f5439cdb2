package io.balsa.kv.simulator.auth;

import com.google.protobuf.ByteString;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.simulator.history.CommandLog;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.AuthTable;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The users and roles at each index of the log. Each member's state must have those of its applied index. */
final class PolicyHistory implements MemberListener {
  private final StoreRun run;
  private final CommandLog log = new CommandLog(this::onCommand);
  private final NavigableMap<Long, Policy> policies = new TreeMap<>(Map.of(0L, Policy.INITIAL));
  private final Map<ByteString, Token.Sessions> sessions = new HashMap<>();

  /** The index that each process must reach before it serves clients (decision 34). */
  private final Map<MemberProcess, Long> startIndexes = new HashMap<>();

  /** The last version of the users and roles that was compared with a member's stored rows. */
  private Policy stored = Policy.INITIAL;

  PolicyHistory(StoreRun run) {
    this.run = run;
    run.cluster().addListener(log);
    run.cluster().addListener(this);
  }

  private void onCommand(KvCommand command, long index) {
    Policy next = latest().after(command, index);
    if (!next.equals(latest())) {
      policies.put(index, next);
    } else if (command.hasTokenIssue()) {
      sessions(command.getTokenIssue().getDigest()).index = index;
    }
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    KvStateMachine state = engine.context().state();
    startIndexes.put(process, log.lastIndex());
    compare(process, state);
    state.addListener(
        new ApplyListener() {
          @Override
          public void onTokenIssued(TokenIssue token) {
            sessions(token.getDigest()).onIssued(process);
          }

          @Override
          public void onRestored() {
            sessions.values().forEach(token -> token.onRestored(process));
            compare(process, state);
          }
        });
  }

  /**
   * Checks the stored users and roles after each change. Reads them in a separate simulator event, because a read on the member's
   * lanes may hit a damaged block.
   */
  @Override
  public void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {
    if (!stored.equals(latest())) {
      stored = latest();
      run.after(0, () -> process.engine().ifPresent(engine -> compareRows(process, engine)));
    }
  }

  /** Checks the users and roles in the member's stored rows, which a restart would load. */
  private void compareRows(MemberProcess process, Engine engine) {
    PublishedState published = engine.context().state().retain();
    try (StoreSnapshot rows = published.snapshot()) {
      compare(process, AuthTable.load(rows), published.state().applied().index());
    }
  }

  void compare(MemberProcess process, KvStateMachine state) {
    compare(process, state.auth(), state.lastApplied().index());
  }

  private void compare(MemberProcess process, AuthState auth, long index) {
    run.check(
        auth.toFollowed().equals(at(index).state().toFollowed()),
        "SameUsers",
        "the users and roles of %s aren't those of its applied index %d",
        process,
        index);
  }

  CommandLog log() {
    return log;
  }

  Token.Sessions sessions(ByteString digest) {
    return sessions.computeIfAbsent(digest, first -> new Token.Sessions());
  }

  /** Returns the log index of the oldest users and roles against which the process may check a request now. */
  long indexOf(MemberProcess process) {
    long start = startIndexes.getOrDefault(process, 0L);
    return process
        .engine()
        .map(engine -> Math.max(start, engine.context().state().lastApplied().index()))
        .orElse(start);
  }

  Policy latest() {
    return at(Long.MAX_VALUE);
  }

  Policy at(long index) {
    return since(index).iterator().next();
  }

  /** Returns the policies that begin after one index, and at or before another. */
  Collection<Policy> changes(long afterIndex, long throughIndex) {
    return policies.subMap(afterIndex, false, Math.max(afterIndex, throughIndex), true).values();
  }

  /** Returns the policy at this index, and all later ones. */
  Collection<Policy> since(long index) {
    return policies.tailMap(policies.floorKey(index), true).values();
  }
}
