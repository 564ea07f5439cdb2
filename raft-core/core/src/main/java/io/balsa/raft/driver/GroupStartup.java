package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreConfig;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.protocol.proposal.ProposalIds;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Recovers one group and assembles its components, on the thread that opens the group. Used only once. */
final class GroupStartup<R> {
  /**
   * The size of the counter in the low bits of a snapshot transfer's id. The high bits contain the incarnation, so that
   * ids also increase across restarts.
   */
  private static final int TRANSFER_BITS = 40;

  private final HostDriver driver;
  private final HostContext host;
  private final GroupId group;
  private final String groupName;
  private final StateMachine<R> stateMachine;
  private final GroupSnapshots snapshots;
  private final ApplyQueue applyQueue;
  private final Set<EntryId> skipped;

  GroupStartup(HostDriver driver, HostContext host, GroupId group, StateMachine<R> stateMachine) {
    this.driver = driver;
    this.host = host;
    this.group = group;
    this.groupName = host.names().of(group);
    this.stateMachine = stateMachine;
    this.snapshots = new GroupSnapshots(group, host.snapshotStore());
    this.applyQueue = new ApplyQueue(host.applyThreads());
    this.skipped = SkippedEntries.of(group);
  }

  GroupDriver<R> open(Membership initial, Map<GroupId, GroupDriver<?>> groups) {

    if (initial.contains(host.self()) && initial.isWitness(host.self()) != isWitness()) {
      throw new IllegalArgumentException(
          groupName
              + ": the initial membership "
              + (isWitness() ? "doesn't list " : "lists ")
              + host.self()
              + " as a witness. "
              + WitnessState.HOW_TO_CHANGE_KIND);
    }
    Membership own = initial.contains(host.self()) ? asNewGroup(initial) : Membership.NONE;
    return assemble(recover(own), groups);
  }

  /**
   * Sets this node's version as the upper limit for a new group's first version. The initial voters may set different limits,
   * which is safe: only the leader's limit counts, and no version is finalized before all members have reported it.
   */
  private Membership asNewGroup(Membership initial) {
    return stateMachine.version() > 0 && initial.versions().equals(Versions.NONE)
        ? initial.withVersions(Versions.ofNewGroup(stateMachine.version()))
        : initial;
  }

  private boolean isWitness() {
    return stateMachine instanceof WitnessState;
  }

  /** Checks that the log or the snapshot wasn't written by a witness, which stores neither commands nor state. */
  private void checkHasData(SnapshotMeta stored) {
    if (!isWitness() && stored.membership().membership().isWitness(host.self())) {
      throw new DataCorruptionException(
          groupName
              + ": this node has no data, because it was a witness. "
              + WitnessState.HOW_TO_CHANGE_KIND);
    }
  }

  private GroupRecovery recover(Membership initial) {
    Failpoints.at(RaftFailpoint.GROUP_BEFORE_OPEN);
    RestoredState restored = host.logStore().open(group);
    checkHasData(restored.base());
    snapshots.latest().ifPresent(this::checkHasData);
    if (stateMachine instanceof WitnessState witness) {
      witness.startAfter(restored.base().last());
    }
    Optional<EntryId> lastApplied =
        stateMachine instanceof DurableStateMachine<R> durable
            ? Optional.of(driver.await(applyQueue.call(durable::lastApplied)))
            : Optional.empty();
    GroupRecovery recovery =
        GroupRecovery.plan(group, restored, snapshots.latest(), lastApplied, initial);
    Membership latest = recovery.log().membershipAt(Long.MAX_VALUE).membership();
    Optional<InvalidConfigException> tooOld = VersionGate.tooOld(groupName, stateMachine, latest);
    if (tooOld.isPresent()) {
      throw tooOld.get();
    }
    recovery.write().ifPresent(batch -> driver.await(host.writer().write(batch)));
    driver.storedGroups().onOpened(group);
    prepareStateMachine(recovery);
    Failpoints.at(RaftFailpoint.GROUP_AFTER_RECOVERY);
    return recovery;
  }

  /** Restores the snapshot, if any, into the state machine, and tells it which version the group had finalized at that point. */
  private void prepareStateMachine(GroupRecovery recovery) {
    Optional<SnapshotMeta> snapshot = recovery.restore();
    int version = recovery.membership().membership().version();
    if (snapshot.isPresent() || version > 0) {
      driver.await(
          applyQueue.call(() -> {
            if (snapshot.isPresent()) {
              GroupApplier.restoreFrom(snapshots, stateMachine, snapshot.get(), () -> {});
            } else {
              stateMachine.onVersionFinalized(version);
            }
            return true;
          }));
    }
  }

  private GroupDriver<R> assemble(GroupRecovery recovery, Map<GroupId, GroupDriver<?>> groups) {
    RaftConfig config = host.config();
    RestoredState log = recovery.log();
    long appliedIndex = recovery.applied().index();
    long firstId = ProposalIds.first(host.runtime().random());
    long firstTransferId = (log.incarnation() << TRANSFER_BITS) + 1;
    long now = host.now();
    RaftCore core =
        RaftCore.restore(
            new CoreConfig(host.self(), group, config, isWitness(), stateMachine.version()),
            log,
            appliedIndex,
            host.runtime().random().nextLong(),
            now);
    Lineage lineage = recovery.lineage(host.logStore(), group);
    core.restoreFromEntries(recovery.timeAt(host.logStore(), group, log.lastIndex()), lineage);
    core.setDistances(host.peers().roundTrips());
    host.observer().onRestored(group, core);
    Consumer<Input> inbox = input -> host.inbox().put(new InboxItems.Completion(group, input));
    EntryCache cache = new EntryCache(host.memory().cachedBytes(), log.lastIndex());
    GroupContext<R> context =
        new GroupContext<>(
            group,
            stateMachine,
            host,
            new LogView(group, cache, host.logStore()),
            new ProposalTable<>(firstId, config.proposalTimeoutNanos(), appliedIndex),
            new PendingMembershipChanges(firstId, config.proposalTimeoutNanos()),
            new ReadTable(firstId, config.readTimeoutNanos()),
            snapshots,
            applyQueue,
            new GroupExecutors(host),
            new GroupMetrics(groupName),
            skipped,
            (description, cause) -> driver.failGroup(group, description, cause),
            inbox);
    String name = host.self() + "/" + groupName;
    PublishedStatus publishedStatus =
        new PublishedStatus(
            new StatusLog(name, host.names(), core.status(), host.now()),
            new StatusListeners(host.names().inText(name), host.listeners()),
            core.status(),
            context.metrics());
    GroupApplier<R> applier =
        new GroupApplier<>(
            context,
            new LogCompaction(context, lastSnapshotIndex(recovery), measureLog(core, recovery)),
            () -> publishedStatus.current().firstIndex(),
            recovery.appliedMeta(host.logStore(), group, lineage));
    // Makes local reads wait for all entries that an earlier run may have applied. A node applies
    // only entries that are durable in its own log, so the end of the log, or of a lost log, is an
    // upper bound.
    applier.raiseLocalReadFloor(recovery.lastEntry());
    applier.raiseLocalReadFloor(log.hardState().lostThrough());
    SnapshotSender sender = new SnapshotSender(context, applier, firstTransferId);
    GroupEventHandler<R> eventHandler =
        new GroupEventHandler<>(context, core, applier, sender, publishedStatus);
    GroupDriver<R> groupDriver =
        new GroupDriver<>(driver, context, applier, eventHandler, publishedStatus);
    groups.put(group, groupDriver);
    return groupDriver;
  }

  private AppliedBytes measureLog(RaftCore core, GroupRecovery recovery) {
    long base = recovery.log().base().index();
    long applied = recovery.applied().index();
    long bytes = core.measureLog((from, to) -> host.logStore().sizeBytes(group, from, to));
    return new AppliedBytes(base, applied, bytes);
  }

  /** Estimates the last snapshot's index. Compaction keeps the last {@code keepEntries} entries before a snapshot. */
  private long lastSnapshotIndex(GroupRecovery recovery) {
    long base = recovery.log().base().index();
    return base == 0 ? 0 : Math.min(recovery.applied().index(), base + host.config().keepEntries());
  }
}
