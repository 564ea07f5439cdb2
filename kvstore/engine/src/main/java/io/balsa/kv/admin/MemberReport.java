package io.balsa.kv.admin;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StoreVersion;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.kv.state.rows.PendingHistory;
import io.balsa.raft.NodeStatus;
import java.time.Duration;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** Measures this member, and reports its details. Thread-safe. */
final class MemberReport {
  private final MemberContext member;
  private final CallTimers timers;
  private final ElectionHistory elections;
  private final Counts counts;
  private final MemberObserver observer;
  private final long startedMillis;
  private final long startedNanos;

  /**
   * The numbers that other features count.
   *
   * @param watches returns the number of open watches
   * @param leases returns the number of leases on the leader, and 0 on other members
   * @param heldLeases likewise, those that an interrupted promotion keeps from expiring
   * @param quotaBytes the maximum size of the store; negative if there is none
   */
  record Counts(
      IntSupplier watches,
      IntSupplier leases,
      IntSupplier heldLeases,
      Supplier<BackupStatus> backup,
      long quotaBytes) {}

  MemberReport(
      MemberContext member,
      CallTimers timers,
      ElectionHistory elections,
      MemberObserver observer,
      Counts counts) {
    this.member = member;
    this.timers = timers;
    this.elections = elections;
    this.counts = counts;
    this.startedNanos = member.runtime().nanoTime();
    this.observer = observer;
    this.startedMillis = member.runtime().currentTimeMillis();
    member.timers().repeat(Duration.ofSeconds(CallTimer.SAMPLE_SECONDS), timers::sample);
  }

  /** Returns only the details that may have to be read from the disk. */
  MemberDetails storedDetails() {
    var standby = member.state().standby().filter(row -> PendingHistory.of(row).isEmpty());
    long caughtUp = standby.map(at -> at.getCaughtUpMillis()).orElse(0L);
    return MemberDetails.newBuilder()
        .setBackup(counts.backup().get())
        .setStandbyNeverCaughtUp(standby.isPresent() && caughtUp == 0)
        .setStandbyLagMs(caughtUp == 0 ? 0 : member.runtime().currentTimeMillis() - caughtUp)
        .build();
  }

  /** Returns all details except those of {@link #storedDetails}. Never waits for the disk. */
  MemberDetails details() {
    NodeStatus node = member.replica().status();
    KvStateMachine state = member.state();
    MemberDetails.Builder details =
        MemberDetails.newBuilder()
            .setId(member.self().value())
            .setRole(roleOf(node))
            .setTerm(node.term())
            .setPriority(node.membership().priority(node.self()))
            .setPinned(node.pinned())
            .setObservations(observer.observe())
            .setVersion(ServerVersion.BALSA)
            .setSupportedVersion(StoreVersion.supported())
            .setStartedUnixMs(startedMillis)
            .setUptimeMs((member.runtime().nanoTime() - startedNanos) / 1_000_000)
            .setIsStarting(member.fitness().state() == Fitness.State.STARTING)
            .setIsDisplaced(member.fitness().state() == Fitness.State.DISPLACED)
            .setLeaderlessMs(elections.leaderless().toMillis())
            .setIsDiskFull(member.node().isDiskFull())
            .setFirstIndex(node.firstIndex())
            .setLastIndex(node.lastIndex())
            .setCommitIndex(node.commitIndex())
            .setAppliedIndex(node.appliedIndex())
            .setRevision(state.events().currentRevision())
            .setCompactRevision(state.events().compactedRevision())
            .setDbSizeInUse(state.space().liveBytes())
            .setDbSize(state.space().totalBytes())
            .setDbSizeQuota(counts.quotaBytes())
            .setWatches(counts.watches().getAsInt())
            .setLeases(counts.leases().getAsInt())
            .setHeldLeases(counts.heldLeases().getAsInt())
            .setLoad(member.load().report())
            .setReads(timers.reads().activity())
            .setWrites(timers.writes().activity())
            .setLogFlushes(timers.logFlushes().activity())
            .addAllElections(elections.results());
    state.alarms().active().stream().map(Alarm::toMember).forEach(details::addAlarms);
    node.matchIndex()
        .forEach((peer, index) -> details.putMatchIndex(MemberId.of(peer).value(), index));
    member.fitness().symptom().ifPresent(details::setProblem);
    node.leader().ifPresent(leader -> details.setLeader(MemberId.of(leader).value()));
    node.stall().ifPresent(stall -> details.setStalledMs(stall.duration().toMillis()));
    // Read the auth version last, so that it is at least as new as the details whose visibility it
    // decides.
    return details.setAuthVersion(versionOf(state.auth())).build();
  }

  /**
   * Returns a number that rises with each change of the auth state. The auth revision alone doesn't: as in etcd, it stays the
   * same when authentication is enabled.
   */
  static long versionOf(AuthState auth) {
    return 2 * auth.revision() + (auth.enabled() ? 1 : 0);
  }

  private static MemberDetails.Role roleOf(NodeStatus node) {
    return switch (node.role()) {
      case FOLLOWER -> MemberDetails.Role.FOLLOWER;
      case PRE_CANDIDATE, CANDIDATE -> MemberDetails.Role.CANDIDATE;
      case LEADER -> MemberDetails.Role.LEADER;
    };
  }
}
