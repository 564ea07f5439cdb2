package io.balsa.raft.driver;

import io.balsa.raft.failpoint.Failpoints;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.fileset.LinkableInput;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.ApplyRange;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies one group's committed entries to its state machine. The event loop submits the work, and the apply thread
 * carries it out in the same order.
 */
final class GroupApplier<R> {
  private static final Logger logger = LoggerFactory.getLogger(GroupApplier.class);

  /** The placeholder for the read index of a local read, which doesn't ask the leader for one. */
  static final long LOCAL = 0;

  /** The maximum size of a batch. Larger batches keep results alive for longer, which slows garbage collection. */
  private static final long BATCH_BYTES_MAX = 128L << 10;

  private final GroupId group;
  private final String name;
  private final StateMachine<R> stateMachine;
  private final LogView log;
  private final ApplyQueue applyQueue;
  private final FatalErrorHandler failStop;
  private final Set<EntryId> skipped;
  private final ProposalTable<R> proposals;
  private final PendingMembershipChanges changes;
  private final GroupSnapshots snapshots;
  private final LogCompaction compaction;
  private final QueuedReads queuedReads;
  private final ApplicationLogReader logReader;
  private final ApplicationLogReader committedLogReader;
  private final GroupMetrics metrics;
  private final Inbox inbox;
  private final RaftRuntime runtime;
  private final int batchEntriesMax;

  /** The submitted work in order. Contains indexes instead of entries, so a long queue needs little memory. */
  private final Queue<Work> queue = new ConcurrentLinkedQueue<>();

  /** Granted reads whose index isn't applied yet; limited by {@link ReadTable}. Accessed only on the apply thread. */
  private final PriorityQueue<GrantedRead> deferredReads =
      new PriorityQueue<>(Comparator.comparingLong(GrantedRead::index));

  /** Local reads that wait until the entry {@link #localReadFloor} is applied. Accessed only on the apply thread. */
  private final Queue<PendingRead<?>> deferredLocalReads = new ArrayDeque<>(1);

  /**
   * An upper bound for the entries that earlier incarnations of this node have applied. Local reads wait until this
   * entry or an entry of a later term is applied; one of the two happens under any leader. The initial value makes a
   * node with a blank disk wait until a leader has admitted it.
   */
  private volatile EntryId localReadFloor = new EntryId(0, 1);

  /** The last applied entry of any kind. Written by the apply thread. */
  private volatile EntryId applied;

  /** The last applied command, or a later entry whose state this node has loaded. */
  private volatile long lastCommandIndex;

  /** The latest membership at or before {@code applied}. Accessed only on the apply thread. */
  private MembershipEntry membership;

  /** The time of the entry {@code applied}. Accessed only on the apply thread. */
  private long timeMillis;

  /** Identifies the log's history through the last applied entry, for snapshots. Accessed only on the apply thread. */
  private Lineage lineage;

  /**
   * The number of snapshots that wait to be installed. While a snapshot is waiting, queued ranges are skipped: the log
   * may already have been reset, and the snapshot contains the effects of the skipped entries.
   */
  private final AtomicInteger pendingInstalls = new AtomicInteger();

  /** The last entry that was queued for applying. It is committed and locally durable. Written by the event loop. */
  private volatile long submittedIndex;

  private volatile boolean stopped;

  // Only the apply thread changes the next three fields.
  private final StorageRetry retry = new StorageRetry();
  private boolean isWaitingForSpace;

  /** The last index of the range that is being applied. */
  private long throughIndex;

  /** A range to apply, or a snapshot to install. */
  private sealed interface Work {
    record Apply(ApplyRange range) implements Work {}

    record Install(SnapshotMeta meta, Runnable onRestored) implements Work {}
  }

  private record GrantedRead(long index, PendingRead<?> read) {}

  /** A copy of the state machine's state, captured for a snapshot transfer. */
  record Captured(SnapshotMeta meta, Snapshot snapshot) {
    /** Releases the captured state. A failure is only logged, because it doesn't affect the state machine. */
    void close() {
      try {
        snapshot.close();
      } catch (RuntimeException e) {
        logger.warn("can't release the state that was captured at {}", meta.last(), e);
      }
    }
  }

  GroupApplier(
      GroupContext<R> context,
      LogCompaction compaction,
      LongSupplier firstIndex,
      SnapshotMeta start) {
    this.group = context.group();
    this.name = context.name();
    this.stateMachine = context.stateMachine();
    this.log = context.log();
    this.applyQueue = context.applyQueue();
    this.failStop = context.failStop();
    this.skipped = context.skipped();
    this.proposals = context.proposals();
    this.changes = context.changes();
    this.snapshots = context.snapshots();
    this.inbox = context.host().inbox();
    this.runtime = context.host().runtime();
    this.batchEntriesMax = context.host().config().applyEntriesMax();
    this.metrics = context.metrics();
    this.compaction = compaction;
    this.applied = start.last();
    this.lastCommandIndex = start.last().index();
    this.membership = start.membership();
    this.timeMillis = start.timeMillis();
    this.lineage = Lineage.decode(start.lineage());
    this.queuedReads = new QueuedReads(context.applyQueue(), this::runOrDefer);
    this.logReader = new ApplicationLogReader(context, this::appliedIndex, firstIndex);
    this.submittedIndex = start.index();
    this.committedLogReader = new ApplicationLogReader(context, () -> submittedIndex, firstIndex);
    snapshots.setReleaseListener(this::startRequestedSnapshot);
  }

  long appliedIndex() {
    return applied.index();
  }

  /** Makes local reads wait until this entry is applied. Called by one thread at a time, before later entries are applied. */
  void raiseLocalReadFloor(EntryId entry) {
    if (entry.compareTo(localReadFloor) > 0) {
      localReadFloor = entry;
    }
  }

  /** Applies the range after all previously submitted work. Called only on the event loop. */
  void apply(ApplyRange range) {
    submittedIndex = range.throughIndex();
    committedLogReader.onAdvanced();
    submit(new Work.Apply(range));
  }

  /** Restores the snapshot after all submitted work. Call this on the event loop, before the log is reset. */
  void install(SnapshotMeta meta, Runnable onRestored) {
    pendingInstalls.incrementAndGet();
    submit(new Work.Install(meta, onRestored));
  }

  /** Runs the reads as soon as the entry at {@code readIndex} is applied. Thread-safe. */
  void runWhenApplied(long readIndex, List<PendingRead<?>> reads) {
    // A read counts towards the limit for open reads until it has left the queues.
    List<PendingRead<?>> held = new ArrayList<>(reads.size());
    boolean isApplied = readIndex <= applied.index();
    for (PendingRead<?> read : reads) {
      boolean isPassedOn = (isApplied || !read.awaitsApply()) && read.tryRunOnExecutor(readIndex);
      if (!isPassedOn && read.tryHold()) {
        held.add(read);
      }
    }
    if (!held.isEmpty()) {
      queuedReads.add(readIndex, held);
    }
  }

  /** Removes the expired reads from the queue of the apply thread. Thread-safe. */
  void releaseExpiredReads() {
    queuedReads.releaseExpired();
  }

  /** Captures the current state for a peer. A witness gets no data, and only learns where its log starts. Thread-safe. */
  CompletableFuture<Captured> capture(boolean forWitness) {
    return applyQueue.call(() -> {
      Invariant.check(!stopped, "%s has stopped", group);
      return new Captured(meta(), forWitness ? sink -> {} : stateMachine.capture());
    });
  }

  /** Thread-safe. */
  long lastCommandIndex() {
    return lastCommandIndex;
  }

  LogCompaction compaction() {
    return compaction;
  }

  ApplicationLogReader logReader() {
    return logReader;
  }

  ApplicationLogReader committedLogReader() {
    return committedLogReader;
  }

  /** Returns whether the state machine waits for disk space. Thread-safe. */
  boolean isDiskFull() {
    return retry.isFailing();
  }

  /** Makes the current state durable. The future completes with the last index that it contains. Thread-safe. */
  void takeSnapshot(CompletableFuture<Long> result) {
    compaction.requests().add(result);
    startRequestedSnapshot();
  }

  private void startRequestedSnapshot() {
    if (!compaction.requests().isEmpty()) {
      applyQueue.execute(() -> {
        if (applied.index() == 0) { // there is no state yet
          compaction.requests().onStarted();
          compaction.requests().onDurable(0);
        } else if (!isStopping() && !compaction.requests().isEmpty()) {
          compact();
        }
      });
    }
  }

  /** Prevents further calls to the state machine. Doesn't wait for a call that is in progress. Thread-safe. */
  void stop(NodeStoppedException reason) {
    stopped = true;
    compaction.stop(reason);
    logReader.stop(reason);
    committedLogReader.stop(reason);
  }

  private void submit(Work work) {
    queue.add(work);
    applyQueue.execute(() -> run(work));
  }

  /**
   * Applies a range or installs a snapshot, unless an earlier task has already handled it in a merged range. Doesn't drain the
   * queue: under overload, the queue is never empty, and reads and snapshots would starve.
   */
  private void run(Work work) {
    if (!isWaitingForSpace && work.equals(queue.peek())) {
      switch (queue.remove()) {
        case Work.Apply apply -> {
          throughIndex = apply.range().throughIndex();
          mergeFollowing();
          applyRange();
        }
        case Work.Install install -> {
          pendingInstalls.decrementAndGet();
          restore(install);
        }
      }
    }
  }

  /** Merges consecutive queued ranges, so that a state machine that lags behind can apply larger batches. */
  private void mergeFollowing() {
    while (queue.peek() instanceof Work.Apply following
        && following.range().fromIndex() == throughIndex + 1) {
      throughIndex = following.range().throughIndex();
      queue.remove();
    }
  }

  private void applyRange() {
    while (applied.index() < throughIndex && mayApply()) {
      long fromIndex = applied.index() + 1;
      long toIndex = Math.min(throughIndex + 1, fromIndex + batchEntriesMax);
      List<Entry> batch = log.read(fromIndex, toIndex, BATCH_BYTES_MAX);
      if (batch.isEmpty() && !mayApply()) {
        return;
      }
      Invariant.check(
          !batch.isEmpty() && batch.get(0).index() == fromIndex,
          "%s: committed entry %d isn't in the log",
          group,
          fromIndex);
      applyBatch(throughFinalization(skipped.isEmpty() ? batch : isolateSkipped(batch)));
      applyQueue.nextStep();
    }
  }

  /**
   * Shortens the batch so that a command that an operator has dropped ({@link SkippedEntries}) is in a batch of its own. Returns
   * the entries before the first such command, or only that command if it comes first.
   */
  private List<Entry> isolateSkipped(List<Entry> batch) {
    int end = 0;
    while (end < batch.size() && !skipped.contains(batch.get(end).id())) {
      end++;
    }
    return batch.subList(0, Math.max(1, end));
  }

  /** Cuts the batch after the first entry that finalizes an upgrade, so that all its commands run under the same version. */
  private List<Entry> throughFinalization(List<Entry> batch) {
    for (int i = 0; i < batch.size() - 1; i++) {
      if (versionFinalizedBy(batch.get(i)).isPresent()) {
        return batch.subList(0, i + 1);
      }
    }
    return batch;
  }

  private OptionalInt versionFinalizedBy(Entry entry) {
    int version =
        entry.kind() == Entry.Kind.MEMBERSHIP ? Membership.decode(entry.payload()).version() : 0;
    return version > membership.membership().version()
        ? OptionalInt.of(version)
        : OptionalInt.empty();
  }

  private boolean mayApply() {
    return !isStopping() && !isWaitingForSpace && pendingInstalls.get() == 0;
  }

  private boolean isStopping() {
    return stopped || applyQueue.isStopped();
  }

  /**
   * Repeats a step that failed on a full disk after a pause. Until then, no query or capture runs, because the state may be
   * partly changed.
   */
  private void waitForSpace(String what, StorageException.Retryable cause, Runnable step) {
    isWaitingForSpace = true;
    applyQueue.continueAfter(
        retry.onFailure(what, cause),
        () -> {
          if (!isStopping()) {
            isWaitingForSpace = false;
            step.run();
            applyRange();
          }
        });
  }

  private boolean isSkipped(List<Entry> batch) {
    Entry first = batch.get(0);
    return skipped.contains(first.id()) && first.kind() == Entry.Kind.COMMAND;
  }

  private void applyBatch(List<Entry> batch) {
    boolean isSkipped = isSkipped(batch);
    List<Entry> commands = new ArrayList<>(batch.size());
    for (Entry entry : batch) {
      if (entry.kind() == Entry.Kind.COMMAND && !isSkipped) {
        commands.add(entry);
      } else if (entry.kind() == Entry.Kind.OMITTED && !(stateMachine instanceof WitnessState)) {
        stopped = true;
        failStop.fail(
            name
                + ": the log lacks the command "
                + entry.id()
                + ", because the membership lists this node as a witness. "
                + WitnessState.HOW_TO_CHANGE_KIND,
            new IllegalStateException("a witness has no state machine"));
        return;
      }
    }
    applyBatch(
        batch,
        commands,
        new CommandResults<>(commands.size(), applyQueue::nextStep, () -> onStep(batch)));
  }

  /**
   * Reports that a long command has made progress, which extends the timeout of its proposal. Retries on a full disk don't extend
   * it.
   */
  private void onStep(List<Entry> batch) {
    applyQueue.nextStep();
    if (!retry.isFailing()) {
      proposals.onApplying(batch.get(batch.size() - 1).index());
    }
  }

  /** Applies the commands that have no result yet, and then completes the batch. */
  private void applyBatch(List<Entry> batch, List<Entry> commands, CommandResults<R> results) {
    EntryId through = batch.get(batch.size() - 1).id();
    boolean isMeasured = metrics.isEnabled();
    long start = isMeasured ? runtime.nanoTime() : 0;
    try {
      applyCommands(commands, through, results);
      versionFinalizedBy(batch.get(batch.size() - 1)).ifPresent(stateMachine::onVersionFinalized);
    } catch (StorageException.Retryable e) {
      proposals.onApplying(0);
      waitForSpace("apply committed entries", e, () -> applyBatch(batch, commands, results));
      return;
    } catch (RuntimeException | Error e) {
      // An entry may have been skipped or only partly applied, so the state must not be used again.
      stopped = true;
      failStop.fail(
          new ApplyFailure(group, name, stateMachine, e)
              .describe(commands, results.size(), through),
          e);
    }
    if (isMeasured) {
      long nanos = runtime.nanoTime() - start;
      metrics.report(to -> to.onApplied(batch.size(), nanos));
    }
    if (isSkipped(batch)) {
      logger.warn("{}: skipped the command {}: {}", name, through, SkippedEntries.REASON);
      results.refuse(SkippedEntries.REASON);
    }
    if (stopped) {
      return;
    }
    for (Entry entry : batch) {
      compaction.onApplied(entry);
      lineage = lineage.with(entry);
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        Failpoints.at(RaftFailpoint.MEMBERSHIP_BEFORE_APPLIED);
        membership = new MembershipEntry(entry.id(), Membership.decode(entry.payload()));
        Failpoints.at(RaftFailpoint.MEMBERSHIP_AFTER_APPLIED);
      }
    }
    timeMillis = batch.get(batch.size() - 1).timeMillis();
    if (!commands.isEmpty()) {
      lastCommandIndex = commands.getLast().index();
    }
    applied = through;
    logReader.onAdvanced();
    proposals.onApplied(batch, results);
    changes.onApplied(batch);
    Failpoints.at(RaftFailpoint.APPLY_AFTER_ANSWERS);
    // No wake-up is needed, because the core uses the applied index only to compact the log.
    inbox.putQuietly(new InboxItems.Completion(group, new Input.Applied(through.index())));
    runDueReads();
    if (compaction.isDue(through.index())) {
      compact();
    }
  }

  private void compact() {
    try {
      compaction.start(meta());
    } catch (RuntimeException | Error e) {
      stopped = true;
      failStop.fail(name + ": can't capture the state at " + applied, e);
    }
  }

  private void applyCommands(List<Entry> commands, EntryId through, CommandResults<R> results) {
    Failpoints.at(RaftFailpoint.APPLY_BEFORE);
    stateMachine.applyAll(commands.subList(results.size(), commands.size()), through, results);
    retry.onSuccess();
    Failpoints.at(RaftFailpoint.APPLY_AFTER);
    Invariant.check(
        results.size() == commands.size(),
        "the state machine returned %2$d results for %1$d commands",
        commands.size(),
        results.size());
  }

  private void restore(Work.Install install) {
    if (isStopping()) {
      return;
    }
    SnapshotMeta meta = install.meta();
    long start = runtime.nanoTime();
    try {
      Failpoints.at(RaftFailpoint.SNAPSHOT_BEFORE_INSTALL);
      applyQueue.<IOException>runUnmonitored(
          () -> restoreFrom(snapshots, stateMachine, meta, applyQueue::nextStep));
      retry.onSuccess();
      Failpoints.at(RaftFailpoint.SNAPSHOT_AFTER_INSTALL);
    } catch (StorageException.Retryable e) {
      waitForSpace("restore a snapshot", e, () -> restore(install));
      return;
    } catch (IOException | RuntimeException | Error e) {
      stopped = true;
      failStop.fail(ApplyFailure.describeRestore(name, meta, e), e);
      return;
    }
    long nanos = runtime.nanoTime() - start;
    metrics.report(to -> to.onSnapshotRestored(nanos));
    applied = meta.last();
    logReader.onAdvanced();
    membership = meta.membership();
    timeMillis = meta.timeMillis();
    lineage = Lineage.decode(meta.lineage());
    compaction.onInstalled(meta.index());
    lastCommandIndex = meta.index();
    install.onRestored().run();
    proposals.onSnapshotInstalled(meta.index());
    changes.onSnapshotInstalled(meta);
    inbox.put(new InboxItems.Completion(group, new Input.Applied(meta.index())));
    runDueReads();
  }

  /** Restores the state machine from a stored snapshot. Called only on the apply thread. */
  static void restoreFrom(
      GroupSnapshots snapshots,
      StateMachine<?> stateMachine,
      SnapshotMeta meta,
      Runnable onProgress)
      throws IOException {
    InputStream stored = snapshots.open(meta);
    InputStream content =
        new FilterInputStream(stored) {
          @Override
          public int read(byte[] bytes, int offset, int length) throws IOException {
            onProgress.run();
            return super.read(bytes, offset, length);
          }
        };
    InputStream buffered = new BufferedInputStream(content);
    try (DataInputStream in =
        stored instanceof LinkableInput files
            ? new LinkableInput(buffered, files.linker())
            : new DataInputStream(buffered)) {
      stateMachine.restore(meta, in);
    }
    stateMachine.onVersionFinalized(meta.membership().membership().version());
  }

  /**
   * Completes the requests that wait for entries which this node won't receive, because it was removed from the group.
   * Applies all submitted entries first. Called only on the event loop.
   */
  void abandonRequests() {
    applyQueue.execute(() -> {
      proposals.onRemoved();
      changes.onRemoved();
      for (GrantedRead next = deferredReads.poll(); next != null; next = deferredReads.poll()) {
        next.read().release();
        next.read().fail(new ReadFailedException(RejectReason.NOT_A_MEMBER));
      }
    });
  }

  private void runOrDefer(long readIndex, List<PendingRead<?>> reads) {
    for (PendingRead<?> read : reads) {
      if (readIndex == LOCAL && isBelowFloor() && !read.isFinished()) {
        deferLocalRead(read);
      } else if (readIndex > applied.index() && !read.isFinished()) {
        deferredReads.add(new GrantedRead(readIndex, read));
      } else {
        read.release();
        read.run(readIndex); // has no effect on a finished read
      }
    }
  }

  /**
   * Queues a local read until the state is recent enough. Also releases the queued reads that have timed out, because a node can
   * wait for a leader indefinitely.
   */
  private void deferLocalRead(PendingRead<?> read) {
    while (!deferredLocalReads.isEmpty() && deferredLocalReads.element().isFinished()) {
      deferredLocalReads.remove().release();
    }
    deferredLocalReads.add(read);
  }

  /** Returns whether local reads must wait, because the state may still be older than it was before the restart. Thread-safe. */
  boolean isBelowFloor() {
    return applied.compareTo(localReadFloor) < 0;
  }

  private void runDueReads() {
    while (!deferredLocalReads.isEmpty() && !isBelowFloor()) {
      runOrDefer(LOCAL, List.of(deferredLocalReads.remove()));
    }
    for (GrantedRead next = deferredReads.peek();
        next != null && next.index() <= applied.index();
        next = deferredReads.peek()) {
      deferredReads.remove();
      next.read().release();
      next.read().run(next.index());
    }
  }

  SnapshotMeta meta() {
    return new SnapshotMeta(applied, membership, timeMillis, lineage.encode());
  }
}
