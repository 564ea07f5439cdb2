package io.balsa.kv.simulator.oracle;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks that all members have the same state at the same log index, also after a replay or a snapshot. */
public final class StateOracle implements Workload, MemberListener {
  private static final String PROPERTY = "EqualStates";

  private final StoreRun run;
  private final Map<Long, AppliedStateRow> states = new HashMap<>();

  public StateOracle(StoreRun run) {
    this.run = run;
    run.cluster().addListener(this);
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    compare(process.member(), engine);
  }

  @Override
  public void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {
    process.engine().ifPresent(engine -> compare(process.member(), engine));
  }

  /** Checks that all members have the same applied-state row at the same index. That row contains a hash of all writes so far. */
  private void compare(SimMember member, Engine engine) {
    PublishedState published = engine.context().state().retain();
    published.snapshot().close();
    AppliedStateRow state = published.state();
    AppliedStateRow first = states.putIfAbsent(state.applied().index(), state);
    run.check(
        first == null || first.equals(state),
        PROPERTY,
        "%s has %s, but another state was %s",
        member,
        state,
        first);
  }

  /** Compares the members' actual data at the end. The hash of all writes isn't enough, because a snapshot carries it along. */
  @Override
  public void check() {
    SimCluster cluster = run.cluster();
    Map<EntryId, List<Object>> contents = new HashMap<>();
    for (SimMember member : cluster.running()) {
      if (!cluster.ledger().isImpaired(cluster.id(member).orElseThrow())) {
        KvStateMachine state = member.engine().orElseThrow().context().state();
        List<Object> content =
            List.of(state.hashKv(0), state.alarms().active(), state.auth().revision());
        List<Object> first = contents.putIfAbsent(state.lastApplied(), content);
        run.check(
            first == null || first.equals(content),
            PROPERTY,
            "%s ends with %s, but another member with %s",
            member,
            content,
            first);
      }
    }
  }
}
