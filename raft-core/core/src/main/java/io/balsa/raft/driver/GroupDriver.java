package io.balsa.raft.driver;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateGuard;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One replica of one group. Thread-safe. Methods don't block unless documented otherwise. */
public final class GroupDriver<R> {

  /** The estimated memory of a request in the inbox, without its payload. */
  private static final long REQUEST_BYTES = 128;

  private final NodeLog log;
  private final HostDriver driver;
  private final GroupContext<R> context;
  private final GroupApplier<R> applier;
  private final GroupEventHandler<R> eventHandler;
  private final PublishedStatus publishedStatus;
  private final Completions completions;
  private final AtomicBoolean isExpiryScheduled = new AtomicBoolean();
  private final StopFuture stopped;
  private final VersionGate<R> versionGate;

  /** The tasks that must still run before the group stops, the latest first. */
  private final Deque<Runnable> closingTasks = new ConcurrentLinkedDeque<>();

  /** Why this group accepts no more requests. A failure of the state machine replaces any other reason. */
  private final AtomicReference<@Nullable NodeStoppedException> stopReason =
      new AtomicReference<>();

  GroupDriver(
      HostDriver driver,
      GroupContext<R> context,
      GroupApplier<R> applier,
      GroupEventHandler<R> eventHandler,
      PublishedStatus publishedStatus) {
    this.log = context.host().names().log(GroupDriver.class);
    this.driver = driver;
    this.context = context;
    this.applier = applier;
    this.eventHandler = eventHandler;
    this.publishedStatus = publishedStatus;
    this.completions = new Completions(context.host().applyThreads());
    this.stopped = new StopFuture(this);
    this.versionGate = new VersionGate<>(this, context.host());
  }

  /** Adds the group to the event loop, unless it was started or closed before. Blocks. */
  public void start() {
    driver.checkNotOwnThread();
    driver.await(startAsync());
  }

  public CompletableFuture<Void> startAsync() {
    return driver.onLoop(loop -> loop.add(eventHandler));
  }

  public VersionGate<R> versionGate() {
    return versionGate;
  }

  public void propose(Bytes command, ProposalListener<R> listener) {
    if (command.size() > host().config().commandBytesMax()) {
      listener.onRejected(RejectReason.TOO_LARGE, Optional.empty());
    } else if (eventHandler.awaitsStart()) {
      listener.onRejected(RejectReason.NO_LEADER, Optional.empty());
    } else if (!offer(
        command.size(),
        loop -> eventHandler.propose(command, listener, loop.now()),
        listener::onStopped)) {
      listener.onRejected(RejectReason.OVERLOADED, Optional.empty());
    }
  }

  /**
   * Changes the membership. The listener receives the new membership on success.
   *
   * @throws IllegalArgumentException if the transport can't connect to a new endpoint; the listener isn't called
   */
  public void changeMembership(MembershipChange change, ProposalListener<Membership> listener) {
    change.endpoints().values().forEach(host().peerSender()::checkEndpoint);
    if (eventHandler.awaitsStart()) {
      listener.onRejected(RejectReason.NO_LEADER, Optional.empty());
    } else if (!offer(
        0,
        loop -> eventHandler.changeMembership(change, listener, loop.now()),
        listener::onStopped)) {
      listener.onRejected(RejectReason.OVERLOADED, Optional.empty());
    }
  }

  /**
   * Runs a query on the apply thread as soon as this replica has applied all entries that were committed before this
   * call.
   *
   * @param query receives the read index; this node has applied all entries through this index
   */
  public <T> CompletableFuture<T> readCommitted(LongFunction<T> query) {
    return read(openRead(query, null), false);
  }

  /**
   * Like {@link #readCommitted}, but a leader with a valid lease doesn't contact its followers first. The result may be
   * stale if the clocks drift more than the configuration allows.
   */
  public <T> CompletableFuture<T> readLeased(LongFunction<T> query) {
    return read(openRead(query, null), true);
  }

  /**
   * Returns a future that completes with the read index once it is applied; see {@link
   * io.balsa.raft.RaftNode#readBarrier(Executor)}.
   */
  public CompletableFuture<Long> readBarrier(Executor executor) {
    return read(openRead(readIndex -> readIndex, executor), false);
  }

  /** Determines the read index without waiting until it is applied; see {@link io.balsa.raft.RaftNode#readIndex}. */
  public CompletableFuture<Long> readIndex(Executor executor) {
    PendingRead<Long> read = openRead(readIndex -> readIndex, executor);
    read.skipApply();
    return read(read, false);
  }

  private <T> CompletableFuture<T> read(PendingRead<T> read, boolean byLease) {
    if (!read.isFinished() && !offer(0, loop -> eventHandler.read(read, byLease), read::fail)) {
      read.fail(new ReadFailedException(RejectReason.OVERLOADED));
    }
    return read.future();
  }

  private <T> PendingRead<T> openRead(LongFunction<T> query, @Nullable Executor executor) {
    PendingRead<T> read =
        context.reads().open(query, executor, new NodeFuture<>(this), host().now());
    if (eventHandler.awaitsStart()) {
      read.fail(new ReadFailedException(RejectReason.NO_LEADER));
    }
    return read;
  }

  /** Runs a query on the apply thread against the state of this replica, which may be stale. See {@link io.balsa.raft.ReadMode#LOCAL}. */
  public <T> CompletableFuture<T> readApplied(LongFunction<T> query) {
    PendingRead<T> read = openRead(query, null);
    if (status().participation() == Participation.REMOVED && applier.isBelowFloor()) {
      read.fail(new ReadFailedException(RejectReason.NOT_A_MEMBER));
    } else if (!read.isFinished()) {
      applier.runWhenApplied(GroupApplier.LOCAL, List.of(read));
      scheduleExpiry();
    }
    return read.future();
  }

  /**
   * Schedules a wake-up of the event loop, which expires reads and removes finished ones. Local reads bypass the event loop, so
   * it wouldn't run otherwise in an idle group.
   */
  private void scheduleExpiry() {
    if (!isExpiryScheduled.get() && isExpiryScheduled.compareAndSet(false, true)) {
      Runnable expire =
          () -> {
            isExpiryScheduled.set(false);
            context.inbox().accept(new Input.TimePassed());
          };
      host().timers().schedule(Duration.ofNanos(host().config().heartbeatIntervalNanos()), expire);
    }
  }

  /**
   * Transfers leadership to another voter. The future completes when another node has become the leader. It fails with
   * an {@link IllegalStateException} if this node isn't the leader, if the target can't become the leader, or if no
   * other node becomes the leader within an election timeout.
   */
  public CompletableFuture<Void> transferLeadership(NodeId target) {
    CompletableFuture<Void> future = new NodeFuture<>(this);
    put(
        loop -> eventHandler.transferLeadership(target, true, future, loop.now()),
        future::completeExceptionally);
    return future;
  }

  /** Transfers leadership to the most suitable voter, if this node leads and another voter can replace it. */
  public CompletableFuture<Void> transferLeadership(Predicate<NodeId> isCandidate, boolean pins) {
    CompletableFuture<Void> future = new NodeFuture<>(this);
    put(
        loop -> {
          if (loop.owns(eventHandler)) {
            eventHandler.transferLeadership(isCandidate, pins, future, loop.now());
          } else {
            future.complete(null);
          }
        },
        reason -> future.complete(null));
    return future;
  }

  /**
   * Makes the applied state durable, so that the log can be compacted. The future completes with the last index that the
   * state contains.
   */
  public CompletableFuture<Long> takeSnapshot() {
    CompletableFuture<Long> result = new NodeFuture<>(this);
    applier.takeSnapshot(result);
    return result;
  }

  public void guardSnapshots(StateGuard guard) {
    applier.compaction().guard(guard);
  }

  /** Compacts the log through this index, but no further than the last completed snapshot. */
  public void removeEntries(long throughIndex) {
    applier.compaction().remove(throughIndex);
  }

  public void holdLogAfter(long index) {
    applier.compaction().holdAfter(index);
  }

  public long lastCommandIndex() {
    return applier.lastCommandIndex();
  }

  public void limitLog(long bytesMax) {
    boolean isLower = bytesMax < applier.compaction().bytesMax();
    applier.compaction().setBytesMax(bytesMax);
    if (isLower) {
      applier.compaction().removeDurableExcess();
      applier.takeSnapshot(new CompletableFuture<>());
    }
  }

  /**
   * Reads consecutive applied entries, starting with {@code fromIndex}, and waits for this entry if necessary. The
   * future completes with at least one entry, or fails with a {@link io.balsa.raft.model.LogCompactedException}.
   */
  public CompletableFuture<List<Entry>> readLog(long fromIndex) {
    CompletableFuture<List<Entry>> result = new NodeFuture<>(this);
    applier.logReader().read(fromIndex, result);
    return result;
  }

  /** Like {@link #readLog}, but includes committed entries that aren't applied yet. */
  public CompletableFuture<List<Entry>> readCommittedLog(long fromIndex) {
    CompletableFuture<List<Entry>> result = new NodeFuture<>(this);
    applier.committedLogReader().read(fromIndex, result);
    return result;
  }

  /** Returns the last applied entry and the membership at that entry. Called only on the apply thread. */
  public SnapshotMeta appliedMeta() {
    return applier.meta();
  }

  HostDriver driver() {
    return driver;
  }

  Completions completions() {
    return completions;
  }

  GroupExecutors executors() {
    return context.executors();
  }

  public RaftRuntime runtime() {
    return host().runtime();
  }

  public GroupId group() {
    return context.group();
  }

  /** Returns the latest published status. {@link #appliedIndex} may already be higher than in this status. */
  public CoreStatus status() {
    return publishedStatus.current();
  }

  /** Returns the size of the requests and messages that wait for the event loop of this host. */
  public long queuedBytes() {
    return host().inbox().waitingBytes();
  }

  public long cachedBytes() {
    return host().memory().cachedBytes().get();
  }

  public HostAdmission admission() {
    return driver.admission();
  }

  public List<Snapshot.Transfer> snapshotTransfers() {
    return eventHandler.snapshotTransfers();
  }

  public Optional<Stall> stall() {
    return eventHandler.stall();
  }

  public Optional<String> problem() {
    return eventHandler.problem();
  }

  public boolean isDiskFull() {
    return eventHandler.isDiskFull();
  }

  public GroupMetrics metrics() {
    return context.metrics();
  }

  public long appliedIndex() {
    return applier.appliedIndex();
  }

  /**
   * Registers a listener for the role, term, leader, membership, participation and missing initial voters. It is called
   * on a thread of its own, first with the current status, and then after each change.
   */
  public void addListener(Consumer<CoreStatus> listener) {
    publishedStatus.listeners().add(listener, publishedStatus::current);
  }

  public void removeListener(Consumer<CoreStatus> listener) {
    publishedStatus.listeners().remove(listener);
  }

  /**
   * Blocks until the query returns a value. The query may depend only on the role, term and leader, because changes to
   * other fields of the status don't wake the waiting thread.
   *
   * @return the value, or empty if the timeout expires first
   * @throws NodeStoppedException if the node stops first
   */
  public <T> Optional<T> await(Function<CoreStatus, Optional<T>> query, long timeoutNanos)
      throws InterruptedException {
    return publishedStatus.await(runtime(), query, timeoutNanos);
  }

  /** Completes when the group has stopped: normally after {@link #close}, exceptionally after a fatal error. */
  public StopFuture stopped() {
    return stopped;
  }

  /** Calls the handler on a thread of its own after a fatal error, immediately if it has already happened. */
  public void onFailure(Consumer<NodeStoppedException> handler) {
    var _ =
        stopped.whenComplete((done, error) -> {
          if (error instanceof NodeStoppedException reason) {
            driver.runFailureHandler(() -> handler.accept(reason));
          }
        });
  }

  /** Registers a task that runs once before this group or its host is closed, while the group still works. */
  public void beforeClose(Runnable task) {
    closingTasks.addFirst(task);
  }

  /** Records that the application expects this node's removal: it has requested the removal, or has a handler for it. */
  public void expectRemoval() {
    publishedStatus.expectRemoval();
  }

  /**
   * Waits until this node has learned of its removal and no longer leads the group, because a removed leader first
   * transfers its leadership. Blocks for two election timeouts at most.
   */
  public void awaitRemoval() {
    try {
      var _ =
          await(
              status ->
                  status.role() != Role.LEADER && status.participation() == Participation.REMOVED
                      ? Optional.of(true)
                      : Optional.empty(),
              2 * host().config().electionTimeoutNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  public Duration electionTimeout() {
    return Duration.ofNanos(host().config().electionTimeoutNanos());
  }

  /** Runs the tasks that must end before the group stops. Blocks, also while another thread runs them. */
  public void runClosingTasks() {
    synchronized (closingTasks) {
      for (Runnable task = closingTasks.poll(); task != null; task = closingTasks.poll()) {
        try {
          task.run();
        } catch (RuntimeException | Error e) {
          log.error(
              "{}: {}: a task before the end of the node has failed",
              status().self(),
              context.name(),
              e);
        }
      }
    }
  }

  /**
   * Transfers leadership and stops the group. Blocks until all tasks of the group have ended. Idempotent.
   *
   * @throws IllegalStateException if called on one of the host's own threads, which would deadlock
   */
  public void close() {
    driver.checkNotOwnThread();
    if (context.executors().isBusyOnCurrentThread()) { // a callback of a snapshot or its transfer
      throw new IllegalStateException(
          "this call would deadlock on the thread " + Thread.currentThread().getName());
    }
    runClosingTasks();
    driver.prepareStop(List.of(this));
    NodeStoppedException reason = new NodeStoppedException(context.name() + " was closed");
    stopReason.compareAndSet(null, reason); // No request may wait in the inbox behind the removal.
    awaitQuietly(driver.onLoop(loop -> loop.remove(eventHandler)));
    stop(reason);
    awaitQuietly(host().writer().barrier());
    awaitQuietly(context.applyQueue().call(() -> true));
    awaitQuietly(completions.barrier());
    if (host().applyThreads().isStopped()) {
      awaitQuietly(
          host().applyThreads().stop()); // The barriers were discarded, but a task may still run.
    }
    awaitQuietly(executors().shutdown());
    stopped.onClosed();
    driver.removeGroup(this);
  }

  /** Stops the group after its state machine has failed, and completes {@link #stopped}. Thread-safe. */
  void fail(NodeStoppedException reason) {
    stopReason.set(reason);
    eventHandler.stop(reason);
    var _ = driver.onLoop(loop -> loop.remove(eventHandler));
    stopped.onFailed(reason);
  }

  /** Stops the group without waiting for its tasks. Thread-safe; idempotent. */
  void stop(NodeStoppedException reason) {
    eventHandler.stop(Objects.requireNonNullElse(stopReason.get(), reason));
  }

  /** Returns the message that tells a node about its removal; empty if the node isn't known to be removed. */
  Optional<GroupMessage> exclusionOf(NodeId node) {
    CoreStatus status = status();
    MembershipEntry membership = status.membership();
    boolean isExcluded =
        membership.id().index() > 0
            && membership.id().index() <= status.commitIndex()
            && !membership.membership().contains(node);
    return isExcluded
        ? Optional.of(
            context
                .host()
                .peerSender()
                .wrap(
                    group(),
                    PreVoteResponse.excluded(
                        status.term(),
                        membership.id(),
                        status.lineage().through(status.commitIndex()).encode())))
        : Optional.empty();
  }

  /** Passes a request to the event loop, or fails it if the group has stopped. Returns false if too many requests or outcomes are waiting. */
  private boolean offer(
      long payloadBytes,
      Consumer<HostEventHandler> action,
      Consumer<NodeStoppedException> discard) {
    NodeStoppedException reason = stopReason.get();
    if (reason != null) {
      discard.accept(reason);
      return true;
    }
    var request =
        new InboxItems.Request(eventHandler, REQUEST_BYTES + payloadBytes, action, discard);
    return !completions.isFull() && host().inbox().offer(request);
  }

  /** Queues a request even if the inbox is full. */
  private void put(Consumer<HostEventHandler> action, Consumer<NodeStoppedException> discard) {
    host().inbox().put(new InboxItems.Request(eventHandler, 0, action, discard));
  }

  private HostContext host() {
    return context.host();
  }

  private void awaitQuietly(CompletableFuture<?> done) {
    try {
      runtime().join(done);
    } catch (CompletionException e) {
      // The host has stopped, which has also stopped the group.
      assert e.getCause() instanceof NodeStoppedException : e;
    }
  }
}
