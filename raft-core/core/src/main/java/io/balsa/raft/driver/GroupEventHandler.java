package io.balsa.raft.driver;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.message.Message.InstallSnapshotResponse;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.ProposalDecision;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.protocol.Send;
import io.balsa.raft.protocol.proposal.ProposalIds;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Handles one group's events: passes inputs to its core, and carries out the resulting effects. Runs on the event loop
 * unless documented otherwise.
 */
final class GroupEventHandler<R> implements LogWriter.Client, Comparable<GroupEventHandler<?>> {

  /**
   * The maximum number of times that messages are queued behind one write. Further messages are dropped, because a write
   * may wait for disk space for days. Raft tolerates lost messages.
   */
  private static final int QUEUED_SENDS_MAX = 100;

  private final NodeLog log;
  private final GroupContext<R> context;
  private final RaftCore core;
  private final GroupApplier<R> applier;
  private final AppendSender appends;
  private final EchoFilter echoes = new EchoFilter();
  private final SnapshotSender snapshotSender;
  private final SnapshotReceiver snapshotReceiver;
  private final SnapshotCleaner snapshotCleaner;
  private final PendingTransfers transfers;
  private final MemberKindCheck kindCheck;
  private final ClockSkewLog clockSkewLog;

  private final ForwardedChanges forwardedChanges = new ForwardedChanges();
  private final PublishedStatus publishedStatus;
  private final ProgressMonitor progress;

  private final List<Bytes> commands = new ArrayList<>();
  private long commandBytes;
  private long firstProposalId;
  private final List<PendingRead<?>> reads = new ArrayList<>();
  private final List<PendingRead<?>> leaseReads = new ArrayList<>();

  /**
   * Whether a received snapshot was reported to the core in this iteration. If the next {@link Ready} doesn't install
   * the snapshot, the core has rejected it.
   */
  private boolean snapshotReported;

  /** The last index of the incoming snapshot, as last reported to the core; 0 if no snapshot is being received. */
  private long incomingThrough;

  /**
   * The latest durable term; 0 on a node that started with an empty disk, until its admission to the group is durable. Written by
   * the log writer.
   */
  private volatile long durableTerm;

  /** The id of the log write that has reset the log to the last installed snapshot. */
  private long resetPersistId;

  private long submittedPersistId;

  /** The id of the last durable batch. Written by the log writer. */
  private volatile long durablePersistId;

  /** How often messages were queued behind a pending log write, since the write {@code queuedSendsAfter} became durable. */
  private int queuedSends;

  private long queuedSendsAfter;

  /** The commit index of the previous iteration. */
  private long knownCommitIndex;

  /** The time at which the group counts as idle, and writes its commit index to disk as a hint for the next start. */
  private long commitHintDueAt = Long.MAX_VALUE;

  private volatile boolean awaitsStart = true;
  private boolean touched;
  private boolean isDamaged;
  private volatile Optional<String> problem = Optional.empty();
  private long nextProblemLogAt;
  private long deadline;

  /** The latest membership whose members the transport knows. */
  private Membership knownToTransport = Membership.NONE;

  /** Whether the transport still has to learn which members were removed by {@link #knownToTransport}. */
  private boolean mayHaveFormerPeers;

  private List<NodeId> monitoredPeers = List.of();

  GroupEventHandler(
      GroupContext<R> context,
      RaftCore core,
      GroupApplier<R> applier,
      SnapshotSender snapshotSender,
      PublishedStatus publishedStatus) {
    this.log = context.host().names().log(GroupEventHandler.class);
    this.context = context;
    this.core = core;
    this.applier = applier;
    this.snapshotSender = snapshotSender;
    this.snapshotCleaner = new SnapshotCleaner(context, applier);
    this.snapshotReceiver = new SnapshotReceiver(context, applier, snapshotCleaner);
    this.appends = new AppendSender(context, echoes);
    this.kindCheck = new MemberKindCheck(context);

    this.clockSkewLog = new ClockSkewLog(context.host(), context.name());
    this.transfers = new PendingTransfers();
    this.publishedStatus = publishedStatus;
    this.progress = new ProgressMonitor(context, core, applier);
    this.durableTerm = core.status().participation() == Participation.BLANK ? 0 : core.term();
  }

  GroupId group() {
    return context.group();
  }

  /** Returns whether the group was neither started nor stopped. Thread-safe. */
  boolean awaitsStart() {
    return awaitsStart;
  }

  /** Called when the group is added to the event loop or removed from it. */
  void endAwaitingStart() {
    awaitsStart = false;
  }

  EntryCache cache() {
    return context.log().cache();
  }

  /** Returns the time at which {@link #finishIteration} must be called even if no event arrives. */
  long deadline() {
    return deadline;
  }

  /** Returns the peers whose hosts must be monitored while this group is quiescent; empty while it is active. */
  List<NodeId> monitoredPeers() {
    return monitoredPeers;
  }

  boolean isLeader() {
    return core.role() == Role.LEADER;
  }

  @Override
  public int compareTo(GroupEventHandler<?> other) {
    int byDeadline = Long.compare(deadline, other.deadline);
    return byDeadline != 0 ? byDeadline : group().compareTo(other.group());
  }

  /** Marks the group as changed in this iteration. Returns true only for the first call in an iteration. */
  boolean touch() {
    boolean first = !touched;
    touched = true;
    return first;
  }

  // ---- Inputs

  void propose(Bytes command, ProposalListener<R> listener, long now) {
    if (listener.isUrgent() && core.role() == Role.LEADER) {
      proposeUrgent(command, listener, now);
      return;
    }
    if (unappliedEntries() > context.host().config().unappliedEntriesMax()
        || (refusesProposals() && core.role() != Role.LEADER)) {
      listener.onRejected(RejectReason.OVERLOADED, core.leader());
      return;
    }
    long id = context.proposals().register(listener, now);
    if (id == ProposalTable.NOT_REGISTERED) {
      return;
    }
    // The core accepts, forwards or rejects a batch of proposals as a whole.
    if (commandBytes + command.size() > context.host().config().appendBytesMax()) {
      feedProposals(now);
    }
    if (commands.isEmpty()) {
      firstProposalId = id;
    }
    if (core.role() != Role.LEADER) {
      context.proposals().keepCommand(id, command, context.host().config().uncommittedBytesMax());
    }
    commands.add(command);
    commandBytes += command.size();
  }

  private void proposeUrgent(Bytes command, ProposalListener<R> listener, long now) {
    feedProposals(now);
    long id = context.proposals().register(listener, now);
    if (id != ProposalTable.NOT_REGISTERED) {
      feed(new Input.Propose(id, List.of(command)), isLogBacklogFull(), now);
    }
  }

  void changeMembership(MembershipChange change, ProposalListener<Membership> listener, long now) {
    context.changes().register(listener, now).ifPresent(id -> changeMembership(id, change, now));
  }

  private void changeMembership(long id, MembershipChange change, long now) {
    Optional<NodeId> leader = core.leader();
    if (leader.isPresent() && core.role() != Role.LEADER) {
      send(leader.get(), ForwardedChanges.request(core.term(), id, change));
    } else {
      step(new Input.ChangeMembership(id, change), now);
    }
  }

  /** Returns whether the message belongs to a forwarded membership change. */
  private boolean receiveForwardedChange(NodeId from, Message message, long now) {
    if (message instanceof ProposeRequest request
        && ProposalIds.isMembershipChange(request.firstProposalId())) {
      onForwardedChange(from, request, now);
      return true;
    }
    Optional<ProposalDecision> decision = ForwardedChanges.decisionIn(message, from);
    decision.ifPresent(context.changes()::onDecision);
    return decision.isPresent();
  }

  /** Ignores requests of other terms: this node may have accepted the change before a restart. */
  private void onForwardedChange(NodeId from, ProposeRequest request, long now) {
    if (core.role() == Role.LEADER && core.term() == request.term()) {
      long id = context.changes().newId();
      forwardedChanges
          .accept(from, request, id)
          .ifPresent(change -> step(new Input.ChangeMembership(id, change), now));
    }
  }

  private void send(NodeId to, Message message) {
    context.host().peerSender().send(to, group(), message);
  }

  void read(PendingRead<?> read, boolean byLease) {
    (byLease ? leaseReads : reads).add(read);
  }

  void transferLeadership(NodeId target, boolean pins, CompletableFuture<Void> future, long now) {
    Optional<String> rejection =
        PendingTransfers.rejectionReason(target, core.status(), core.transferTarget());
    if (rejection.isPresent()) {
      future.completeExceptionally(new IllegalStateException(rejection.get()));
      return;
    }
    if (target.equals(context.host().self())) {
      future.complete(null);
    } else {
      transfers.add(target, future, now + core.transferTimeoutNanos());
    }
    step(new Input.TransferLeadership(target, pins), now);
  }

  /**
   * Transfers leadership to the most suitable voter. The future completes at once if this node isn't the leader, or if no
   * other voter could replace it.
   */
  void transferLeadership(
      Predicate<NodeId> isCandidate, boolean pins, CompletableFuture<Void> future, long now) {
    Optional<NodeId> current = core.transferTarget();
    Optional<NodeId> successor = core.successor(isCandidate);
    if (current.isPresent()) {
      transfers.add(current.get(), future, now + core.transferTimeoutNanos());
    } else if (successor.isPresent()) {
      transferLeadership(successor.get(), pins, future, now);
    } else {
      future.complete(null);
    }
  }

  /**
   * Returns whether ordinary proposals must be rejected because of a backlog. They may use only half of the limits for unapplied
   * entries, so that all nodes still have room for urgent proposals.
   */
  private boolean refusesProposals() {
    return context.host().memory().isLogBacklogFull()
        || core.unappliedBytes() > applier.compaction().bytesMax() / 2
        || unappliedEntries() > context.host().config().logEntriesMax() / 2;
  }

  private boolean isLogBacklogFull() {
    return context.host().memory().isLogBacklogFull()
        || core.unappliedBytes() > applier.compaction().bytesMax()
        || unappliedEntries() > context.host().config().logEntriesMax();
  }

  private long unappliedEntries() {
    return core.commitIndex() - applier.appliedIndex();
  }

  void receive(NodeId from, long directory, Message message, long now) {
    if (message instanceof AppendRequest append
        && !append.entries().isEmpty()
        && isLogBacklogFull()) {
      return; // Raft tolerates lost messages.
    }
    if (message instanceof InstallSnapshotRequest request && !core.contradicts(request.meta())) {
      if (!kindCheck.accepts(request)) {
        return;
      }
      // A snapshot is accepted only after its term is durable. Otherwise, a crash could leave a
      // snapshot next to an empty log, and the next start would report a lost log. The sender of
      // the snapshot retries.
      if (request.term() <= durableTerm) {
        snapshotReceiver.onRequest(from, request, core.term(), now);
      }
    } else if (message instanceof InstallSnapshotResponse response) {
      snapshotSender.onResponse(from, response);
    } else if (message instanceof Message.AbridgedAppend abridged) {
      EchoFilter.complete(abridged, context.proposals())
          .ifPresent(append -> receive(from, directory, append, now));
    } else if (!receiveForwardedChange(from, message, now)) {
      if (message instanceof ProposeRequest request) {
        echoes.onForwarded(from, request);
      }
      kindCheck.onMessage(message);

      stepUnlessDamaged(new Input.Received(from, directory, message), now);
      publishProblem(now);
    }
  }

  /** Passes the completion of an internal operation to the core. */
  void onCompleted(Input input, long now) {
    if (input instanceof Input.SnapshotReceived) {
      stepUnlessDamaged(input, now);
    } else {
      step(input, now);
    }
  }

  /**
   * Passes a peer's message or snapshot to the core. If it reveals that this replica's disk was rolled back or has another history,
   * stops only this group, because the host's other groups may be intact.
   */
  private void stepUnlessDamaged(Input fromPeer, long now) {
    try {
      if (!isDamaged) {
        step(fromPeer, now);
      }
    } catch (DataCorruptionException e) {
      isDamaged = true;
      context.failStop().fail(context.name() + ": " + e.getMessage(), e);
    }
  }

  /** Returns the text that tells an operator why this node can't follow a leader, if so. Thread-safe. */
  Optional<String> problem() {
    return problem;
  }

  private void publishProblem(long now) {
    Optional<String> current = core.problem();
    if (!current.equals(problem)) {
      problem = current;
    }
    if (current.isPresent() && now >= nextProblemLogAt) {
      nextProblemLogAt = now + TimeUnit.MINUTES.toNanos(1);
      log.error("{}/{}: {}", context.host().self(), context.name(), current.get());
    }
  }

  void step(Input input, long now) {
    // Preserves the order of events: the core processes proposals before a message that arrived
    // after them.
    feedProposals(now);
    if (input instanceof Input.SnapshotReceived received) {
      if (core.isBeyondComparison(received.meta())) {
        log.warn(
            "{}/{}: has missed too many elections to verify that the snapshot from {} includes its own entries through {}. It does, unless a disk was restored from an older copy",
            context.host().self(),
            context.name(),
            received.from(),
            core.commitIndex());
      }
      snapshotReported = true;
      snapshotReceiver.onReported();
    }
    feed(input, now);
  }

  private void feed(Input input, long now) {
    feed(input, refusesProposals(), now);
  }

  private void feed(Input input, boolean isBacklogFull, long now) {
    context.host().observer().onInput(group(), input);
    core.setWallClock(context.host().runtime().currentTimeMillis());
    core.setLogBacklogFull(isBacklogFull);
    core.step(now, input);
  }

  /** Runs the core's timers. If the core then starts a leadership transfer on its own, logs the target and the reason. */
  private void passTime(long now) {
    boolean wasTransferring = core.transferTarget().isPresent();
    feed(new Input.TimePassed(), now);
    if (!wasTransferring) {
      core.transferTarget()
          .ifPresent(target ->
              log.info(
                  "{}/{}: transferring the leadership to {}, because {}",
                  context.host().self(),
                  context.name(),
                  target,
                  core.transferReason()));
    }
  }

  private void feedProposals(long now) {
    if (!commands.isEmpty()) {
      feed(new Input.Propose(firstProposalId, commands), now);
      commands.clear();
      commandBytes = 0;
    }
  }

  private void feedReads(List<PendingRead<?>> batch, boolean byLease, long now) {
    if (!batch.isEmpty()) {
      feed(new Input.ReadBarrier(context.reads().addBarrier(batch), byLease), now);
      batch.clear();
    }
  }

  private void feedIncomingSnapshot(long now) {
    long through = snapshotReceiver.incomingThrough(now);
    if (through != incomingThrough) {
      incomingThrough = through;
      feed(new Input.SnapshotIncoming(through), now);
    }
  }

  /** Returns the progress of this group's incoming and outgoing snapshots. Thread-safe. */
  List<Snapshot.Transfer> snapshotTransfers() {
    List<Snapshot.Transfer> all = new ArrayList<>();
    snapshotReceiver.addStatus(all);
    snapshotSender.addStatus(all);
    return List.copyOf(all);
  }

  /** Returns the work that makes no progress on this node, if any. Thread-safe. */
  Optional<Stall> stall() {
    return progress.stall();
  }

  boolean isDiskFull() {
    return progress.isDiskFull();
  }

  void persistCommitHint() {
    core.persistCommitHint();
    commitHintDueAt = Long.MAX_VALUE;
  }

  private void persistCommitHintIfIdle(long now) {
    if (core.commitIndex() != knownCommitIndex) {
      knownCommitIndex = core.commitIndex();
      commitHintDueAt = now + core.commitHintDelayNanos();
    } else if (commitHintDueAt <= now) {
      persistCommitHint();
    }
  }

  // ---- Effects

  /** Ends an iteration: passes the remaining inputs to the core, and carries out the resulting effects. */
  void finishIteration(long now, OutboundBatch outbox) {
    touched = false;
    feedProposals(now);
    feedReads(reads, false, now);
    feedReads(leaseReads, true, now);
    progress.update(now);
    if (core.nextDeadline() <= now) {
      passTime(now);
    }
    context.proposals().expire(now);
    context.changes().expire(now);
    context.reads().expire(now);
    applier.releaseExpiredReads();
    snapshotReceiver.expire(now);
    feedIncomingSnapshot(now);
    snapshotSender.onLeaderTerm(
        core.role() == Role.LEADER ? Optional.of(core.term()) : Optional.empty());
    persistCommitHintIfIdle(now);
    Ready ready = core.takeReady(now);
    CoreStatus before = publishedStatus.current();
    CoreStatus status = core.status();
    context.host().observer().onReady(group(), status, ready);
    // Updates the peers and the status before the effects are carried out: messages may go to a new
    // member, and a caller whose request completes must see a status that includes the request.
    updatePeers(status);
    publishedStatus.publish(status, now);
    context.host().peers().pingVoters(status, now, outbox);
    process(ready, outbox);
    if (ready.install().isPresent()) {
      resetPersistId = submittedPersistId;
    }
    snapshotCleaner.run(durablePersistId >= resetPersistId, now);
    monitoredPeers = core.monitoredPeers();
    if (status.quiescent() && !before.quiescent()) {
      cache().shrinkTo(0);
    }
    if (hasNothingLeftToApply(status) && !hasNothingLeftToApply(before)) {
      applier.abandonRequests();
    }
    cache().markReplicated(replicatedIndex(status));
    if (transfers.nextDeadline() != Long.MAX_VALUE) {
      transfers.update(status, core.transferTarget(), now);
    }
    deadline =
        Math.min(
            Math.min(
                Math.min(core.nextDeadline(), snapshotCleaner.nextDeadline()),
                Math.min(transfers.nextDeadline(), snapshotReceiver.nextDeadline())),
            Math.min(
                Math.min(context.proposals().nextDeadline(), context.changes().nextDeadline()),
                Math.min(context.reads().nextDeadline(), commitHintDueAt)));
    deadline = Math.min(deadline, progress.nextDeadline());
  }

  /**
   * Returns whether this node was removed, and has submitted its last entry to the applier. The other voters may commit
   * entries before they are durable on this node, which applies them only afterwards.
   */
  private static boolean hasNothingLeftToApply(CoreStatus status) {
    return status.participation() == Participation.REMOVED
        && status.persistedIndex() >= status.commitIndex();
  }

  private void updatePeers(CoreStatus status) {
    HostPeers peers = context.host().peers();
    Membership membership = status.membership().membership();
    if (membership != knownToTransport) {
      peers.add(group(), knownToTransport, membership);
      kindCheck.onMembership(membership);
      // Stops the group if its version is too new for the state machine. This happens before the
      // applier receives the entries or the snapshot of this iteration.
      VersionGate.tooOld(context.name(), context.stateMachine(), membership)
          .ifPresent(e -> context.failStop().fail(String.valueOf(e.getMessage()), e));
      knownToTransport = membership;
      mayHaveFormerPeers = true;
    }
    // Releases removed peers only once their removal is committed. Until then, the group may still
    // need their votes.
    if (mayHaveFormerPeers && status.membership().id().index() <= status.commitIndex()) {
      peers.releaseFormer(group(), membership);
      mayHaveFormerPeers = false;
    }
  }

  private long replicatedIndex(CoreStatus status) {
    long index = applier.appliedIndex();
    for (long match : status.matchIndex().values()) {
      index = Math.min(index, match);
    }
    return index;
  }

  private void process(Ready ready, OutboundBatch outbox) {
    // Installing a snapshot must come first: the apply thread must stop reading queued ranges
    // before the log is reset.
    installOrRelease(ready.install());
    ready.persist().ifPresent(this::addToCache);
    ready.persist().ifPresent(clockSkewLog::onAppended);
    if (ready.persist().isPresent() || ready.compact().isPresent() || !isAllDurable()) {
      submitWrite(ready);
    } else {
      // All batches are durable, so these messages needn't wait for the log writer.
      ready.sendsAfterPersist().forEach(send -> send(send, outbox));
    }
    ready.sends().forEach(send -> send(send, outbox));
    echoes.clear();
    // The entry ids of accepted proposals must be stored before the entries are applied, so that
    // the apply thread finds the proposals.
    ready.proposals().forEach(this::decide);
    ready.apply().ifPresent(applier::apply);
    ready
        .reads()
        .forEach(decision -> context.reads().onDecision(decision, applier::runWhenApplied));
  }

  /** Returns whether all submitted batches are durable and the messages that depend on them were sent. */
  private boolean isAllDurable() {
    return durablePersistId == submittedPersistId;
  }

  private void submitWrite(Ready ready) {
    ready.persist().ifPresent(batch -> submittedPersistId = batch.persistId());
    if (ready.persist().isPresent()
        || ready.compact().isPresent()
        || (!ready.sendsAfterPersist().isEmpty() && mayQueueSends())) {
      context
          .host()
          .writer()
          .put(
              new LogWriter.Item(
                  this, ready.persist(), ready.sendsAfterPersist(), ready.compact(), null));
    }
  }

  private boolean mayQueueSends() {
    long durable = durablePersistId;
    if (queuedSendsAfter != durable) {
      queuedSendsAfter = durable;
      queuedSends = 0;
    }
    queuedSends = Math.min(queuedSends + 1, QUEUED_SENDS_MAX + 1);
    return queuedSends <= QUEUED_SENDS_MAX;
  }

  private void decide(ProposalDecision decision) {
    if (ProposalIds.isMembershipChange(decision.firstProposalId())) {
      Optional<ForwardedChanges.Response> response = forwardedChanges.responseTo(decision);
      if (response.isPresent()) {
        send(response.get().to(), response.get().message());
      } else {
        context.changes().onDecision(decision);
      }
    } else {
      context.proposals().onDecision(decision);
    }
  }

  private void installOrRelease(Optional<SnapshotMeta> install) {
    if (install.isPresent()) {
      applier.install(install.get(), context.snapshots()::release);
    } else if (snapshotReported) {
      context.snapshots().release();
    }
    snapshotReported = false;
  }

  private static long bytesOf(PersistBatch batch) {
    long bytes = 0;
    for (Entry entry : batch.entries()) {
      bytes += entry.sizeBytes();
    }
    return bytes;
  }

  private void addToCache(PersistBatch batch) {
    context.host().memory().unwrittenBytes().addAndGet(bytesOf(batch));
    batch.resetTo().ifPresent(base -> cache().reset(base.index()));
    cache().append(batch.entries());
  }

  // ---- Calls from the log writer thread

  @Override
  public void send(Send send, OutboundBatch outbox) {
    switch (send) {
      case Send.Deliver deliver -> outbox.add(send.to(), context.group(), deliver.message());
      case Send.Append append -> appends.send(append, outbox);
      case Send.SendSnapshot snapshot -> snapshotSender.start(snapshot);
    }
  }

  @Override
  public void onDurable(PersistBatch batch) {
    context.host().memory().unwrittenBytes().addAndGet(-bytesOf(batch));
    durablePersistId = batch.persistId();
    batch.hardState().ifPresent(hardState -> applier.raiseLocalReadFloor(hardState.lostThrough()));
    batch.hardState().ifPresent(hardState -> durableTerm = hardState.term());
    List<Entry> entries = batch.entries();
    if (!entries.isEmpty()) {
      cache().markPersisted(entries.get(entries.size() - 1).id());
    }
  }

  @Override
  public void onPersisted(PersistBatch newest, long nanos) {
    if (context.metrics().isEnabled()) {
      context.metrics().report(to -> to.onFlush(nanos));
    }
    context
        .host()
        .inbox()
        .putQuietly(new InboxItems.Completion(group(), new Input.Persisted(newest.persistId())));
  }

  @Override
  public void compact(LogStore store, SnapshotMeta base) {
    // The entry is missing if a snapshot has replaced the log. Then there is nothing to compact.
    for (Entry last : store.read(group(), base.index(), base.index() + 1, 1)) {
      store.compact(group(), base.withTime(last.timeMillis()));
    }
  }

  /** Fails all pending and future requests. Thread-safe; idempotent. */
  void stop(NodeStoppedException reason) {
    awaitsStart = false;
    applier.stop(reason);
    snapshotSender.stop();
    snapshotReceiver.stop();
    context.proposals().stop(reason);
    context.changes().stop(reason);
    context.reads().stop(reason);
    transfers.stop(reason);
    publishedStatus.stop(reason);
    context.applyQueue().resume(); // Last, so that no query sees a partly applied batch.
  }
}
