package io.balsa.raft;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.balsa.raft.driver.GroupDriver;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftMetrics;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateGuard;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One replica of one Raft group. Thread-safe. Methods don't block unless documented otherwise.
 *
 * <p>Futures of commands and queries complete on the apply thread, unless they fail at once. A continuation therefore delays
 * the node's next commands. Keep it short, or run it on an executor of your own, for example with
 * {@code thenAcceptAsync(callback, executor)}. On the node's threads,
 * {@code join} and {@code get} throw an {@link IllegalStateException}. If a continuation waits in another way, the
 * node logs a warning with its stack within a second.
 *
 * @param <R> the type of a command's result
 */
@SuppressWarnings("exports") // Applications don't need the annotations of Error Prone.
public final class RaftNode<R> implements AutoCloseable {
  /** An election rarely takes longer than this number of election timeouts. */
  private static final int ELECTIONS = 5;

  private final GroupDriver<R> driver;
  private final StateMachine<R> stateMachine;

  /** Closes the node, and its host if the host was created for this node. */
  private final Consumer<GroupDriver<R>> closer;

  private final @Nullable Guarded guarded;

  /** Adapts a listener to the driver. Adapters of the same listener are equal, as {@link #removeListener} requires. */
  private record Listener(RaftNode<?> node, Consumer<NodeStatus> listener)
      implements Consumer<CoreStatus> {
    @Override
    public void accept(CoreStatus status) {
      listener.accept(node.statusOf(status));
    }
  }

  RaftNode(GroupDriver<R> driver, StateMachine<R> stateMachine, Consumer<GroupDriver<R>> closer) {
    this.driver = driver;
    this.stateMachine = stateMachine;
    this.closer = closer;
    this.guarded = null;
    if (stateMachine instanceof Aware aware) {
      aware.onNodeCreated(this);
    }
  }

  private RaftNode(RaftNode<R> node, StateGuard guard) {
    this.driver = node.driver;
    this.stateMachine = node.stateMachine;
    this.closer = node.closer;
    this.guarded = new Guarded(node, guard);
  }

  /** Subjects this node's snapshots to a guard. Returns a view for the application, whose commands and reads obey it too. */
  @Internal
  public RaftNode<R> guard(StateGuard guard) {
    driver.guardSnapshots(guard);
    return new RaftNode<>(this, guard);
  }

  /**
   * A state machine that proposes commands of its own, as {@link io.balsa.raft.session.SessionStateMachine} does to end silent
   * sessions. A state machine that wraps an {@code Aware} state machine must forward {@link #onNodeCreated}.
   */
  public interface Aware {
    /** Receives the node, which may already be applying entries on another thread. Must not block. */
    void onNodeCreated(RaftNode<?> node);
  }

  /** Returns a builder for a node that has a host of its own. Closing the node also closes this host. */
  public static <R> Builder<R> builder(NodeId self, StateMachine<R> stateMachine) {
    return new Builder<>(self, stateMachine);
  }

  /**
   * Starts a node from {@link RaftHost#createGroup}. Has no effect on a node that was started or closed before. Blocks
   * briefly.
   *
   * <p>Until then, the node applies, sends and receives nothing, and {@link #status} describes its recovered log. It
   * rejects proposals, membership changes and reads with {@link io.balsa.raft.model.RejectReason#NO_LEADER}.
   *
   * @throws NodeStoppedException if the host has stopped
   */
  public void start() {
    driver.start();
  }

  /** Like {@link #start}, but doesn't wait for an iteration of the event loop, which can take long on a host with many groups. Continuations must not block. */
  @Internal
  public CompletableFuture<Void> startAsync() {
    return driver.startAsync();
  }

  /**
   * Bootstraps a new cluster of this node's {@linkplain Builder#initialVoters initial voters}. Call this method once, on one of
   * them, as a step of the installation, and <b>not at each start</b>; see {@link RaftHost#bootstrap}.
   *
   * @return this node
   * @throws IllegalArgumentException if this node belongs to no cluster, and isn't an initial voter
   */
  @CanIgnoreReturnValue
  public RaftNode<R> bootstrap() {
    driver.admission().bootstrap(status().membership().voters());
    return this;
  }

  /** Returns the ids of this node's directory and cluster. */
  public HostIdentity identity() {
    return driver.admission().identity();
  }

  /**
   * Proposes a command. A follower forwards the command to the leader.
   *
   * <p>If this node doesn't know yet that the group has the command's {@link StateMachine#requiredVersion}, it first
   * asks the leader. Later commands can then overtake the command.
   *
   * <p>The future completes when this node has applied the command, or when the command has been refused or rejected.
   * If the outcome can't be determined, the future completes with {@link Outcome.Unknown}, at the latest after
   * {@link RaftConfig.Builder#proposalTimeout}. The only possible exception is
   * {@link io.balsa.raft.model.NodeStoppedException}; the outcome is then also unknown.
   */
  public CompletableFuture<Outcome<R>> propose(Bytes command) {
    return guarded == null ? submit(command, false) : guarded.propose(() -> submit(command, false));
  }

  /**
   * Like {@link #propose}, for the few small commands that a leader must commit even during a long command. On the leader, they are
   * exempt from {@link RaftConfig.Builder#unappliedEntriesMax}, and may use all of {@link RaftConfig.Builder#logBytesMax}.
   */
  public CompletableFuture<Outcome<R>> proposeUrgent(Bytes command) {
    return guarded == null ? submit(command, true) : guarded.propose(() -> submit(command, true));
  }

  private CompletableFuture<Outcome<R>> submit(Bytes command, boolean isUrgent) {
    PendingProposal<R> pending =
        driver.metrics().isEnabled()
            ? new MeasuredProposal<>(driver)
            : new PendingProposal<>(driver);
    pending.isUrgent = isUrgent;
    int version;
    try {
      stateMachine.validate(command);
      version = stateMachine.version() == 0 ? 0 : stateMachine.requiredVersion(command);
    } catch (RuntimeException e) {
      // The state machine's checks ran before the command was proposed, so any exception from them
      // can be reported as a refusal.
      pending.onRefused(e.getMessage() == null ? e.toString() : e.getMessage());
      return pending;
    }
    if (driver.versionGate().hasReached(version)) {
      driver.propose(command, pending);
    } else {
      Runnable giveUp = () -> pending.complete(new Outcome.Unknown<>());
      RaftRuntime.Timer timeout = driver.versionGate().hold(command, version, pending, giveUp);
      var _ = pending.whenComplete((outcome, failure) -> timeout.cancel());
    }
    return pending;
  }

  /**
   * Runs a query on the apply thread as soon as this node's state is recent enough for the read mode. The future fails
   * with {@link io.balsa.raft.model.ReadFailedException}, {@link io.balsa.raft.model.NodeStoppedException}, or the
   * exception that the query threw.
   */
  public <T> CompletableFuture<T> query(ReadMode mode, Supplier<T> query) {
    if (guarded != null) {
      return guarded.query(mode, query);
    }
    return switch (mode) {
      case LINEARIZABLE -> driver.readCommitted(readIndex -> query.get());
      case LEASE -> driver.readLeased(readIndex -> query.get());
      case LOCAL -> driver.readApplied(readIndex -> query.get());
    };
  }

  /** Like {@link #query(ReadMode, Supplier)}, for {@link StateMachine#query}. */
  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query) {
    return query(mode, () -> stateMachine.query(query));
  }

  /** Runs a {@link ReadMode#LOCAL} query, and passes it the id of the last applied entry and the membership at that entry. */
  public <T> CompletableFuture<T> queryApplied(Function<SnapshotMeta, T> query) {
    return query(ReadMode.LOCAL, () -> query.apply(driver.appliedMeta()));
  }

  /**
   * Like {@link #queryApplied}, and also {@linkplain StateMachine#capture captures} the whole state, for example for a backup.
   * The receiver runs on the apply thread, so it should only pass the snapshot on. If it is called, it must ensure that the
   * snapshot is closed, even if the future fails.
   */
  public <T> CompletableFuture<T> capture(BiFunction<SnapshotMeta, Snapshot, T> receiver) {
    return queryApplied(meta -> receiver.apply(meta, stateMachine.capture()));
  }

  /**
   * Determines the read index. The future completes with this index once the node has applied all entries up to it.
   * Reads of the state machine that start after the future has completed are linearizable. These reads can run on any
   * thread if the state machine supports reads while it applies entries. The future fails with
   * {@link io.balsa.raft.model.ReadFailedException} or {@link io.balsa.raft.model.NodeStoppedException}.
   */
  public CompletableFuture<Long> readBarrier() {
    return vouchFor(driver.readCommitted(readIndex -> readIndex));
  }

  private CompletableFuture<Long> vouchFor(CompletableFuture<Long> barrier) {
    return guarded == null ? barrier : guarded.vouchFor(barrier);
  }

  /**
   * Like {@link #readBarrier()}, but if the read index is already applied, the executor completes the future. The read
   * then neither wakes the apply thread nor waits for later commands (thesis §6.4). In all other cases, also if the
   * executor rejects the task, the future completes as that of {@code readBarrier()} does.
   *
   * @param executor usually the caller's event loop; the host's event loop calls its {@code execute}, which must
   *     neither block nor run the task itself
   */
  public CompletableFuture<Long> readBarrier(Executor executor) {
    return vouchFor(driver.readBarrier(executor));
  }

  /**
   * Like {@link #readBarrier(Executor)}, but doesn't wait until the read index is applied. An answer from the state is
   * then linearizable only if none of the {@linkplain #readCommittedLog entries} up to this index changes it. Use this
   * method for requests that can't wait for a long command.
   */
  public CompletableFuture<Long> readIndex(Executor executor) {
    return vouchFor(driver.readIndex(executor));
  }

  /**
   * Transfers leadership to another voter. The future completes when this node has become a follower of the new leader.
   *
   * <p>The target is then <em>pinned</em>: it leads even if another voter has a higher priority or is nearer to a majority. The pin
   * ends with the target's term, or when new priorities prefer other voters. A pinned leader still hands over if it stops,
   * stalls, or has the only slow disk. If the target is this node, the call only pins it.
   *
   * <p>A transfer takes at most an election timeout, plus the time of four flushes on this node.
   * Meanwhile, the leader rejects proposals with
   * {@link io.balsa.raft.model.RejectReason#LEADERSHIP_TRANSFER}. The future fails with an
   * {@link IllegalStateException} if this node isn't the leader, if the target isn't a voter, if a
   * transfer is already in progress, or if the target doesn't become the leader in time.
   */
  public CompletableFuture<Void> transferLeadership(NodeId target) {
    return driver.transferLeadership(target);
  }

  /**
   * Transfers leadership to the most suitable voter. {@link #close} does the same; call this method earlier if your
   * application stops serving requests before it closes the node. A voter that is restoring a snapshot or is far behind
   * in applying commands is chosen only if no other voter is ready. The successor isn't pinned.
   *
   * <p>The future completes when another voter leads, or at once if this node isn't the leader or if no voter can replace
   * it. It fails with an {@link IllegalStateException} if the transfer doesn't succeed in time.
   */
  public CompletableFuture<Void> transferLeadership() {
    return driver.transferLeadership(voter -> true, false);
  }

  /**
   * Like {@link #transferLeadership()}, but chooses only among these voters. Use it if your application knows more than
   * the library, such as which members have free disk space. The successor is {@linkplain #transferLeadership(NodeId) pinned},
   * so that it doesn't hand the leadership back. A transfer that is already in progress keeps its target.
   */
  public CompletableFuture<Void> transferLeadership(Set<NodeId> candidates) {
    return driver.transferLeadership(Set.copyOf(candidates)::contains, true);
  }

  /**
   * Changes the membership. Any number of members can be added and removed at once; changes of voters use joint
   * consensus. A follower forwards the change to the leader, which accepts one change at a time. A leader that removes
   * itself steps down after the change.
   * <ul>
   * <li>{@link Outcome.Committed}: this node has applied the new membership, and a majority of the new voters has
   * stored it. The result is the new membership. To change it later, pass its entry id as
   * {@link MembershipChange#expected}.
   * <li>{@link Outcome.Rejected}: the membership hasn't changed. The outcome names the leader, if known.
   * <li>{@link Outcome.Unknown}: the change may still complete. Repeating the change is safe: if it has already
   * completed, the repetition is rejected with {@link io.balsa.raft.model.RejectReason#NOTHING_TO_CHANGE}.
   * </ul>
   *
   * <p>The only possible exception is {@link io.balsa.raft.model.NodeStoppedException}; the outcome is then also
   * unknown.
   *
   * <p>To add or remove a single node, call {@link #addMember} or {@link #removeMember}. To add a node with this method:
   * <ol>
   * <li>Start the new node, which must not be one of its own {@link Builder#initialVoters}. Its transport must know the
   * addresses of all members. The node waits until a leader contacts it.
   * <li>Add the node as a learner, with its address in {@link MembershipChange#endpoints}. Promote it to a voter when
   * it has caught up, or include it in {@link MembershipChange#promotable} to have the leader promote it automatically.
   * {@link #status} shows when the node has become a voter.
   * </ol>
   *
   * <p>An {@link IllegalArgumentException} is thrown if the transport can't connect to one of the new endpoints.
   *
   * <p>A removed node can be added again with its existing data. A member whose disk was replaced needs no change: the leader makes it a learner until it has
   * caught up.
   */
  public CompletableFuture<Outcome<Membership>> changeMembership(MembershipChange change) {
    PendingProposal<Membership> pending = new PendingProposal<>(driver);
    driver.changeMembership(change, pending);
    return pending;
  }

  /**
   * Adds a node to the group. The node becomes a voter as soon as it has caught up. Start the node first, with the same
   * initial voters as the other nodes. If it is already a member, only its endpoint changes.
   *
   * <p>Waits up to ten seconds for an election and for other changes of the membership. The outcomes are those of
   * {@link #changeMembership}.
   *
   * @param endpoint the node's address in the format of the transport: {@code host:port} for {@code NettyTransport}
   */
  public CompletableFuture<Outcome<Membership>> addMember(NodeId node, String endpoint) {
    return MemberRequest.send(
        driver,
        () -> {
          NodeStatus now = status();
          return MembershipChange.adding(now.membershipId(), now.membership(), node, endpoint);
        });
  }

  /**
   * Removes a node from the group, which may be this node or the leader. Afterwards, end the process of the node. Until
   * then, its status is {@link io.balsa.raft.model.Participation#REMOVED}, and it rejects requests.
   *
   * <p>Waits up to ten seconds for an election and for other changes of the membership. The outcomes are those of
   * {@link #changeMembership}.
   *
   * @throws IllegalArgumentException if the node is the only voter
   */
  public CompletableFuture<Outcome<Membership>> removeMember(NodeId node) {
    return MemberRequest.send(
        driver,
        () -> {
          NodeStatus now = status();
          return MembershipChange.removing(now.membershipId(), now.membership(), node);
        });
  }

  /**
   * Runs {@link StateMachine#rehearseFinalization} like a {@link ReadMode#LOCAL} query. Call it for all groups of a process before the first
   * {@link #finalizeUpgrade}. If the state machine objects, the future fails with an {@link InvalidConfigException}.
   */
  public CompletableFuture<Void> rehearseFinalization() {
    return query(ReadMode.LOCAL, this::rehearse).thenAccept(passed -> {});
  }

  private boolean rehearse() {
    try {
      stateMachine.rehearseFinalization();
      return true;
    } catch (RuntimeException | Error e) {
      var refusal = new InvalidConfigException(e.toString());
      refusal.initCause(e);
      throw refusal;
    }
  }

  /**
   * Raises the group's version to this node's {@link StateMachine#version}. <b>Afterwards, no member can return to older code.</b>
   *
   * <p>Waits up to ten seconds for an election and for other changes of the membership. The outcomes are those of
   * {@link #changeMembership}. The change is rejected with {@link io.balsa.raft.model.RejectReason#MEMBER_TOO_OLD} unless all
   * members have last reported this version or a higher one; {@link Membership#olderThan} lists the members that haven't.
   */
  public CompletableFuture<Outcome<Membership>> finalizeUpgrade() {
    return MemberRequest.send(
        driver,
        () -> {
          NodeStatus now = status();
          return MembershipChange.keepingMembers(now.membershipId(), now.membership())
              .withVersion(stateMachine.version());
        });
  }

  /**
   * Reads committed commands from this node's log, for example to copy them to a message queue, a search index or a
   * cache. Call this method repeatedly, each time with the {@link LogBatch#nextIndex} of the previous batch. The
   * batches contain every command once and in order, on every node and across changes of the leader. To resume after a
   * restart, store this index together with the copy.
   *
   * <p>The future completes as soon as this node has applied an entry at or after {@code fromIndex}, which can take
   * arbitrarily long. It runs its continuations on the threads of the {@linkplain #addListener listeners}, so they may
   * block. The log also contains commands that the state machine has refused.
   *
   * <p>The future fails with a {@link io.balsa.raft.model.LogCompactedException} if a snapshot has replaced the entry
   * {@code fromIndex}. Copy the state instead with {@link #query}. Within the query,
   * {@link NodeStatus#appliedIndex} of {@link #status} is the last entry that the state contains; continue with the
   * next index. {@link RaftConfig.Builder#keepEntries} sets how many entries the log keeps before a snapshot.
   *
   * <p>The future can also fail with a {@link io.balsa.raft.model.NodeStoppedException}, or with a
   * {@link io.balsa.raft.model.ReadFailedException} if too many reads are waiting.
   *
   * @param fromIndex the index of the first entry to read; 1 for the start of the log
   */
  public CompletableFuture<LogBatch> readLog(long fromIndex) {
    return driver.readLog(checkIndex(fromIndex)).thenApply(LogBatch::new);
  }

  /** Like {@link #readLog}, but returns entries as soon as they are committed and durable on this node, applied or not. */
  public CompletableFuture<LogBatch> readCommittedLog(long fromIndex) {
    return driver.readCommittedLog(checkIndex(fromIndex)).thenApply(LogBatch::new);
  }

  private static long checkIndex(long fromIndex) {
    if (fromIndex < 1) {
      throw new IllegalArgumentException("the first index of a log is 1, not " + fromIndex);
    }
    return fromIndex;
  }

  /**
   * Takes a snapshot now, for example before a backup or an upgrade, instead of waiting for
   * {@link RaftConfig.Builder#snapshotEveryEntries}. The log can then be compacted. A
   * {@link io.balsa.raft.spi.DurableStateMachine} flushes its state instead.
   *
   * <p>The future completes when the snapshot is durable, with the index of its last entry. The snapshot contains all
   * entries that this node had applied before the call. If another snapshot is being written or received, the new one
   * starts afterwards, and serves all calls that were made in the meantime. The future fails with a
   * {@link io.balsa.raft.model.StorageException} if the disk is full, as {@link Snapshot#writeTo} describes, or with a
   * {@link io.balsa.raft.model.NodeStoppedException}. A {@code RaftServer}'s replica refuses if it has diverged.
   */
  public CompletableFuture<Long> takeSnapshot() {
    return guarded == null ? driver.takeSnapshot() : guarded.whenTrusted(driver::takeSnapshot);
  }

  /** Like {@link #takeSnapshot}, and then removes the entries through this index, even if the settings would keep them. */
  @Internal
  public CompletableFuture<Long> compactLog(long throughIndex) {
    return takeSnapshot()
        .thenApply(saved -> {
          driver.removeEntries(Math.min(saved, throughIndex));
          return saved;
        });
  }

  /**
   * Keeps the entries after this index in the log, up to half of {@link RaftConfig.Builder#logBytesMax} and up to {@link
   * RaftConfig.Builder#logEntriesMax}. Replaces the former index; {@link Long#MAX_VALUE} holds no entry. Thread-safe.
   */
  @Internal
  public void holdLogAfter(long index) {
    driver.holdLogAfter(index);
  }

  /** Returns the index of the last applied command, or of a later state that this node has loaded. Also works after the node has stopped. */
  @Internal
  public long lastCommandIndex() {
    return driver.lastCommandIndex();
  }

  /**
   * Replaces {@link RaftConfig.Builder#logBytesMax} for this node until it stops, for example while its disk is nearly full. If the limit
   * is lower than before, the node takes a snapshot and shortens its log in the background. Thread-safe.
   *
   * @throws IllegalArgumentException if the limit isn't positive
   */
  public void limitLog(long bytesMax) {
    if (bytesMax <= 0) {
      throw new IllegalArgumentException("bytesMax must be greater than 0, but was " + bytesMax);
    }
    driver.limitLog(bytesMax);
  }

  /**
   * Returns the node's source of time, randomness and threads; see {@link RaftHost.Builder#runtime}. Code that uses it also
   * runs in the simulator. Its timers may end when the node has {@linkplain #stopped stopped}.
   */
  public RaftRuntime runtime() {
    return driver.runtime();
  }

  /** Returns whether the log or the state machine waits for disk space. Unlike {@link NodeStatus#stall}, this has no delay. */
  public boolean isDiskFull() {
    return driver.isDiskFull();
  }

  /**
   * Returns what keeps this node from following a leader, and what an operator can do about it: its directory was emptied, or disks
   * were rolled back and the members' histories differ. The node also logs this text. Thread-safe, and doesn't block.
   */
  public Optional<String> problem() {
    return driver.problem();
  }

  /** Returns the node's latest status, which may be slightly out of date. */
  public NodeStatus status() {
    return statusOf(driver.status());
  }

  /**
   * Registers a listener for changes of the role, term, leader, membership, committed membership, participation and
   * missing initial voters. The listener is first called with the current status. It runs on a separate thread, so it may block. If more than
   * 100 changes are waiting for the listener, the oldest are skipped.
   */
  public void addListener(Consumer<NodeStatus> listener) {
    driver.addListener(new Listener(this, listener));
  }

  /** Removes a listener, if it is registered. A call in progress continues, but the listener isn't called again. */
  public void removeListener(Consumer<NodeStatus> listener) {
    driver.removeListener(new Listener(this, listener));
  }

  /**
   * Reports the node's measurements from now on. Replaces the previous instance, if any. For Micrometer, use
   * {@code RaftMeters} of the module {@code balsa-raft-server}.
   */
  public void setMetrics(RaftMetrics metrics) {
    driver.metrics().set(metrics);
  }

  /** Blocks until a leader is known, and returns it. Throws an {@link IllegalStateException} after the timeout. */
  public NodeId awaitLeader(Duration timeout) {
    try {
      return driver
          .await(CoreStatus::leader, timeout.toNanos())
          .orElseThrow(() ->
              new IllegalStateException(
                  "no leader was elected within "
                      + timeout.toMillis()
                      + " ms"
                      + (identity().cluster() == NO_CLUSTER
                          ? ". The cluster isn't bootstrapped; see RaftNode.bootstrap"
                          : "")));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for a leader", e);
    }
  }

  /**
   * Registers a handler for a fatal error: the state machine or a disk has failed, or an invariant was violated. The node
   * has then stopped for good, so most applications end their process to have it restarted:
   *
   * <pre>{@code
   * node.onFailure(failure -> System.exit(1)); // the log contains the reason
   * }</pre>
   *
   * <p>The handler is called once, on a thread of its own, so it may block or close the node. It is called immediately if
   * the node has already failed, and never if the node is closed without an error.
   */
  public void onFailure(Consumer<NodeStoppedException> handler) {
    driver.onFailure(handler);
  }

  /**
   * Registers a handler for the removal of this node from the group, on whichever member it was requested. The node then
   * rejects requests, so most applications end their process:
   *
   * <pre>{@code
   * node.onRemoved(() -> System.exit(0));
   * }</pre>
   *
   * <p>The handler is called once, on the thread of the {@linkplain #addListener listeners}. A node that was down or
   * disconnected learns of its removal when it reaches another member.
   */
  public void onRemoved(Runnable handler) {
    driver.expectRemoval();
    AtomicBoolean isCalled = new AtomicBoolean();
    addListener(status -> {
      if (status.participation() == Participation.REMOVED && !isCalled.getAndSet(true)) {
        handler.run();
      }
    });
  }

  /**
   * Registers a task that {@link #close} and {@link #leave} run first, while the node can still commit commands: for
   * example to stop your own API, with {@code node.beforeClose(() -> server.stop(1))}. Requests of this API must then not
   * call these methods, because they would stop their own server. Tasks run one after the other, the latest first, and may
   * block.
   */
  public void beforeClose(Runnable task) {
    driver.beforeClose(task);
  }

  /**
   * Removes this node from the group for good, after the tasks of {@link #beforeClose}. Blocks until the group has
   * accepted the removal. If this node is the leader, it then transfers its leadership, which takes at most two election
   * timeouts. Afterwards, end the process. To remove a node that isn't running, call {@link #removeMember} on another
   * one.
   *
   * @throws IllegalArgumentException if this node is the only voter
   * @throws IllegalStateException if no majority of the voters is running. Nothing has then changed. If the majority fails
   *     later, after the tasks, the message says so. This node then remains a member that does no work, so call this method
   *     again, or end the process
   */
  public void leave() {
    NodeId self = status().self();
    var _ =
        MembershipChange.removing(status().membershipId(), status().membership(), self); // checks
    if (status().participation() != Participation.REMOVED) {
      requireMajority();
    }
    driver.runClosingTasks();
    driver.expectRemoval();
    Outcome<Membership> removal = driver.runtime().join(removeMember(self));
    if (!(removal instanceof Outcome.Committed)
        && status().participation() != Participation.REMOVED) {
      throw new IllegalStateException(
          "%s has finished its work, but is still a member: %s. Call leave again, or end the process"
              .formatted(self, removal));
    }
    driver.awaitRemoval();
  }

  private void requireMajority() {
    try {
      var _ = awaitLeader(driver.electionTimeout().multipliedBy(ELECTIONS));
      driver.runtime().join(readBarrier());
    } catch (CompletionException | IllegalStateException e) {
      if (e.getCause() instanceof NodeStoppedException) {
        throw e;
      }
      throw new IllegalStateException(
          status().self()
              + " can't leave, because no majority of the voters is running. Nothing has changed:"
              + " this node continues its work",
          e);
    }
  }

  /**
   * Returns a future that completes when the node has stopped: normally after {@link #close}, or exceptionally after a
   * fatal error; see {@link #onFailure}. After an error, close the node before you open it again. Cancelling or
   * completing the future has no effect, and setting a timeout returns a copy.
   */
  public CompletableFuture<Void> stopped() {
    return driver.stopped();
  }

  /**
   * Stops the node and completes every pending future. Idempotent. First runs the tasks of {@link #beforeClose}. If the
   * node is the leader, it then transfers its leadership to another voter, which takes at most an election timeout. Blocks
   * until the node has stopped. Throws an {@link IllegalStateException} if called on one of the node's own threads, for
   * example in a callback of a future.
   */
  @Override
  public void close() {
    closer.accept(driver);
  }

  /** Describes the end of the log, committed or not, with the {@linkplain SnapshotMeta#lineage lineage} of its entries. */
  @Internal
  public SnapshotMeta logEnd() {
    CoreStatus status = driver.status();
    return new SnapshotMeta(status.last(), status.membership(), 0, status.lineage().encode());
  }

  private NodeStatus statusOf(CoreStatus status) {
    return new NodeStatus(
        status.self(),
        driver.group(),
        status.role(),
        status.participation(),
        status.term(),
        status.leader(),
        status.firstIndex(),
        status.baseTerm(),
        status.last().index(),
        status.last().term(),
        status.persistedIndex(),
        status.commitIndex(),
        driver.appliedIndex(),
        driver.queuedBytes(),
        driver.cachedBytes(),
        status.membership().membership(),
        status.membership().id(),
        status.committedMembership().membership(),
        status.matchIndex(),
        status.missingVoters(),
        driver.snapshotTransfers(),
        driver.stall(),
        status.lastForVoting(),
        status.role() == Role.LEADER && status.pinned());
  }

  /** Configures a node and its host. {@code transport}, {@code logStore} and {@code snapshotStore} are required. */
  public static final class Builder<R> {
    private final RaftHost.Builder host;
    private final StateMachine<R> stateMachine;
    private Membership initial = Membership.NONE;

    private Builder(NodeId self, StateMachine<R> stateMachine) {
      this.host = RaftHost.builder(self);
      this.stateMachine = stateMachine;
    }

    /**
     * Sets the voters of a new group. Start every initial voter with the same set. They wait until one of them is told to
     * {@link RaftNode#bootstrap}, so the setting can stay in place.
     *
     * <p>A node that isn't in the set waits until it is added to the group; see {@link RaftNode#addMember}. All processes
     * can therefore use the same set, also those that are added later. The setting is ignored if the node's log store
     * already contains the group.
     */
    public Builder<R> initialVoters(Collection<NodeId> voters) {
      return initialMembership(Membership.ofVoters(voters));
    }

    /**
     * Like {@link #initialVoters}, for a new group with witnesses or election priorities:
     *
     * <pre>
     * Membership.ofVoters(List.of(n1, n2, n3)).withWitnesses(List.of(n3)).withPriorities(Map.of(n1, 1))
     * </pre>
     */
    public Builder<R> initialMembership(Membership membership) {
      initial = membership;
      return this;
    }

    /** Sets where the log is stored. The node closes the store. */
    public Builder<R> logStore(LogStore logStore) {
      host.logStore(logStore);
      return this;
    }

    /** Sets where snapshots are stored. The node closes the store. */
    public Builder<R> snapshotStore(SnapshotStore snapshotStore) {
      host.snapshotStore(snapshotStore);
      return this;
    }

    /** Sets how the nodes are connected. The node starts and closes the transport. */
    public Builder<R> transport(Transport transport) {
      host.transport(transport);
      return this;
    }

    /** Sets timeouts and limits. Default: {@link RaftConfig#DEFAULT}. */
    public Builder<R> config(RaftConfig config) {
      host.config(config);
      return this;
    }

    /**
     * Starts the host and recovers the node. On failure, closes the transport and the stores.
     *
     * @throws io.balsa.raft.model.InvalidConfigException if the transport or a store wasn't set, if the log belongs
     *     to a node with another id, or if the transport can't listen
     * @throws io.balsa.raft.model.StorageException if the node can't be recovered
     */
    public RaftNode<R> start() {
      RaftHost started = host.start();
      started.driver().stopWithGroup();
      try {
        GroupDriver<R> group = started.driver().createGroup(GroupId.DEFAULT, stateMachine, initial);
        group.start();
        return new RaftNode<>(group, stateMachine, driver -> started.close());
      } catch (RuntimeException | Error e) {
        started.close();
        throw e;
      }
    }
  }
}
