package io.balsa.kv.simulator.archive;

import io.balsa.kv.backup.Checkpoint;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.kv.state.store.StoreCursor;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.model.Entry;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** The state of a cluster after each command, from a further state machine that applies one command at a time. */
final class Recording implements MemberListener {
  KvStateMachine state = emptyState();
  private final NavigableMap<Long, Step> steps = new TreeMap<>();
  private final Runnable onStep;

  /**
   * The member in each process. Kept here because a stopping process no longer exposes its engine, but still applies, compacts
   * and uploads.
   */
  final Map<SimProcess, MemberContext> members = new HashMap<>();

  /** The last entry that a log compaction may have removed before it was archived. */
  long compactedIndex;

  private long wrongClockIndex;

  /** @param isTimely whether the command's leader had the right time */
  record Step(long index, long timeMillis, boolean isTimely, long hash, Content content) {}

  /** The part of the state that must be equal in a standby and its source. */
  record Content(
      long revision, long compacted, List<String> leases, FollowedAuth auth, LimitsRow limits) {
    static Content of(KvStateMachine state) {
      return new Content(
          state.events().currentRevision(),
          Math.max(0, state.events().compactedRevision()),
          state.leases().all().stream()
              .map(lease -> lease.id() + ": " + lease.grantedTtlSeconds() + " s")
              .toList(),
          state.auth().toFollowed(),
          state.limits().row());
    }
  }

  Recording(Runnable onStep) {
    this.onStep = onStep;
  }

  static KvStateMachine emptyState() {
    return KvStateMachine.on(new HeapStore(), KvStateConfig.DEFAULT);
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    members.put(process.runtime(), engine.context());
  }

  @Override
  public void onApplying(MemberProcess process, List<Entry> commands) {
    for (Entry entry : commands) {
      if (steps.isEmpty()) {
        state = copy(Objects.requireNonNull(members.get(process.runtime())).state());
      }
      if (entry.index() > lastIndex()) {
        var _ = state.applyAll(List.of(entry), entry.id());
        steps.put(
            entry.index(),
            new Step(
                entry.index(),
                entry.timeMillis(),
                isTimely(entry),
                Checkpoint.of(state).hash(),
                Content.of(state)));
        onStep.run();
      }
    }
  }

  private boolean isTimely(Entry entry) {
    return entry.index() > wrongClockIndex
        && members.entrySet().stream()
            .filter(member -> member.getKey().hasRightWallClock())
            .map(member -> member.getValue().node().status())
            .anyMatch(status -> status.isLeader() && status.term() == entry.term());
  }

  /**
   * Marks the timestamps of all entries appended so far as unreliable, because some may be applied only after the clock's
   * correction.
   */
  void onClockCorrected() {
    var indexes = members.values().stream().mapToLong(member -> member.node().status().lastIndex());
    wrongClockIndex = indexes.max().orElse(0) + 1;
  }

  /** Returns whether any process of the cluster has had a wrong clock. */
  boolean hadWrongClock() {
    return wrongClockIndex > 0
        || !members.keySet().stream().allMatch(SimProcess::hasRightWallClock);
  }

  Collection<Step> steps() {
    return steps.values();
  }

  /** Copies a state row by row, because taking a regular snapshot would write to the member's disk. */
  private static KvStateMachine copy(KvStateMachine initial) {
    StoreWrites writes = new StoreWrites();
    try (StoreSnapshot rows = initial.retain().snapshot();
        StoreCursor cursor = rows.uncachedCursor(new byte[1], new byte[] {-1})) {
      while (cursor.next()) {
        writes.put(cursor.key(), cursor.value());
      }
    }
    HeapStore store = new HeapStore();
    store.write(writes);
    return KvStateMachine.on(store, KvStateConfig.DEFAULT);
  }

  long lastIndex() {
    return state.lastApplied().index();
  }

  Step at(long index) {
    return Objects.requireNonNull(steps.floorEntry(index)).getValue();
  }
}
