package io.balsa.raft.driver;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message.ProposeRejected;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.RaftException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.CoreObserver;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.distance.RoundTrips;
import io.balsa.raft.protocol.liveness.HostFailureDetector;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import io.balsa.raft.spi.RaftRuntime.Pool;
import io.balsa.raft.spi.SnapshotStore;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs all groups of a process. Owns its lanes, the log store, the snapshot store and the transport. Thread-safe.
 *
 * <p>All groups stop together: when the host is closed, or as soon as a store fails or an invariant is violated. A
 * stopped host can't be restarted. If a state machine fails, only its own group stops.
 */
public final class HostDriver implements AutoCloseable {
  private static final int READERS = 2;
  private static final int SNAPSHOT_WRITERS = 8;

  /** The number of listeners that can block at the same time without delaying others. */
  private static final int LISTENERS = 32;

  private static final Duration STOP_PATIENCE = Duration.ofSeconds(30);
  private static final int MESSAGES_PER_ITEM = 16;

  /** The room in a message for the headers of its entries, or for the description of a snapshot. */
  private static final int ENVELOPE_BYTES = 2 << 20;

  private static final int GROUPS_LOGGED_MAX = 10;

  private final NodeLog log;
  private final HostContext context;
  private final Transport transport;
  private final StoredGroups storedGroups;
  private final HostAdmission admission;
  private final HostEventHandler eventHandler;
  private final EventLoop eventLoop;
  private final Lane stopLane;
  private final Pool failureHandlers;

  private final Map<GroupId, GroupDriver<?>> groups = new ConcurrentHashMap<>();

  /** The running call of {@link #whileClosed} for each group. */
  private final Map<GroupId, CompletableFuture<Void>> storeCalls = new ConcurrentSkipListMap<>();

  /** The reason why the host stops or has stopped. Set once. */
  private final AtomicReference<NodeStoppedException> stopReason = new AtomicReference<>();

  private final CompletableFuture<Void> terminated = new CompletableFuture<>();
  private final CompletableFuture<NodeStoppedException> failed = new CompletableFuture<>();
  private final AtomicBoolean waitReported = new AtomicBoolean();

  /** Whether the host exists only for one group, and therefore stops if this group fails. */
  private volatile boolean isForOneGroup;

  /** The thread that completes the pending futures while the host stops. Their callbacks may call {@link #close} again. */
  private volatile @Nullable Thread stopping;

  private HostDriver(
      NodeId self,
      RaftConfig config,
      Transport transport,
      LogStore logStore,
      SnapshotStore snapshotStore,
      RaftRuntime runtime,
      CoreObserver observer,
      Runnable onEnd) {
    this.log = transport.names().log(HostDriver.class);
    this.stopLane = runtime.lane("balsa-stop");
    this.failureHandlers = runtime.pool("balsa-failure-" + self, Integer.MAX_VALUE);
    // Releases the runtime only after the failure handlers have run. It keeps the JVM alive until
    // they have chosen the exit status.
    var _ = terminated.thenCompose(done -> failureHandlers.shutdown()).thenRun(onEnd);
    Lane timers = runtime.lane("balsa-watchdog");
    this.transport = transport;
    PeerSender peerSender = new PeerSender(transport);
    LongSupplier clock = runtime::nanoTime;
    long startId = runtime.random().nextLong(1, Long.MAX_VALUE); // lets peers detect a restart
    HostFailureDetector failureDetector =
        new HostFailureDetector(
            startId, config.heartbeatIntervalNanos(), config.electionTimeoutNanos());
    RoundTrips roundTrips =
        new RoundTrips(
            self,
            startId,
            config.electionTimeoutNanos(),
            peerSender::trafficBytes,
            clock.getAsLong());
    HostPeers peers = new HostPeers(self, peerSender, roundTrips);
    HostMemory memory = new HostMemory(config);
    this.eventHandler =
        new HostEventHandler(clock, memory, peerSender, peers, failureDetector, this::fail);
    this.eventLoop =
        new EventLoop(
            config.inboxBytesMax(), this::stopReason, runtime, eventHandler, peerSender::execute);
    this.context =
        new HostContext(
            self,
            config,
            runtime,
            observer,
            memory,
            eventLoop.inbox(),
            peerSender,
            peers,
            new LogWriter(runtime, logStore, peerSender, eventLoop::tryRun, this::fail),
            new ApplyThreads(runtime, timers, this::fail, this::stopReason),
            timers,
            runtime.pool("balsa-read", READERS),
            runtime.pool("balsa-snapshot", SNAPSHOT_WRITERS),
            runtime.pool("balsa-listener", LISTENERS),
            new TransferLimits(runtime, config),
            logStore,
            snapshotStore,
            this::fail);
    this.storedGroups = new StoredGroups(this, context);
    this.admission =
        new HostAdmission(
            context,
            input -> {
              var _ = onLoop(loop -> loop.onIdentified(input));
            });
  }

  private void startStallDetector() {
    ApplyThreads applyThreads = context.applyThreads();
    StallDetector.Worker loop = eventLoop.monitor();
    new StallDetector(
            context.names().inText(context.self().value()),
            () -> Stream.concat(Stream.of(loop), applyThreads.monitors().stream()).toList())
        .startOn(context);
  }

  /**
   * Starts the host and the transport. The host takes ownership of the transport and the stores, and closes them
   * even if this method throws an exception.
   *
   * @param onEnd called when the stopped host no longer needs the runtime
   * @throws io.balsa.raft.model.InvalidConfigException if the log belongs to another node, or if the transport can't
   *     listen
   */
  public static HostDriver start(
      NodeId self,
      RaftConfig config,
      Transport transport,
      LogStore logStore,
      SnapshotStore snapshotStore,
      RaftRuntime runtime,
      CoreObserver observer,
      Runnable onEnd) {
    HostDriver host =
        new HostDriver(self, config, transport, logStore, snapshotStore, runtime, observer, onEnd);
    host.startStallDetector();
    try {
      transport.messageBytesMax().ifPresent(limit -> requireMessagesFit(config, limit));
      host.admission.recover();
      host.storedGroups.recover();
      transport.start(host.new InboundHandler());
      host.admission.start();
      host.context.writer().startFileChecks();
    } catch (RuntimeException | Error e) {
      host.close();
      throw e;
    }
    return host;
  }

  private static void requireMessagesFit(RaftConfig config, int messageBytesMax) {
    int payloadBytesMax = Math.max(0, messageBytesMax - ENVELOPE_BYTES);
    if (config.commandBytesMax() > payloadBytesMax
        || config.appendBytesMax() > payloadBytesMax
        || config.snapshotChunkBytes() > payloadBytesMax) {
      throw new InvalidConfigException(
          ("commandBytesMax, appendBytesMax and snapshotChunkBytes must be at most %d, because the transport limits a message"
                  + " to %d bytes: reduce them, or raise that limit on all hosts (with Netty, frameBytesMax)")
              .formatted(payloadBytesMax, messageBytesMax));
    }
  }

  /**
   * Recovers this host's replica of a group without starting it. Blocks.
   *
   * @param initial the membership of a new group, or {@link Membership#NONE} if this host joins an existing group
   * @throws StorageException if the group can't be recovered
   * @throws IllegalArgumentException if the group is already open on this host
   */
  public <R> GroupDriver<R> createGroup(
      GroupId group, StateMachine<R> stateMachine, Membership initial) {
    checkNotOwnThread();
    GroupDriver<R> opened =
        whileClosed(
            group,
            () -> new GroupStartup<>(this, context, group, stateMachine).open(initial, groups));
    NodeStoppedException reason = stopReason.get();
    if (reason != null) {
      opened.stop(reason);
    }
    return opened;
  }

  /** Closes this host's replica, and deletes its log and snapshots; see {@link io.balsa.raft.RaftHost#deleteGroup}. */
  public void deleteGroup(GroupId group) {
    checkNotOwnThread();
    Optional.ofNullable(groups.get(group)).ifPresent(GroupDriver::close);
    var _ =
        whileClosed(
            group,
            () -> {
              storedGroups.delete(group);
              return true;
            });
    log.info("{}: deleted its replica of {}", context.self(), context.names().of(group));
  }

  /** Lends the stores to a task that recovers or restores a closed group; see {@link io.balsa.raft.RaftHost#useStores}. */
  public void useStores(GroupId group, BiConsumer<LogStore, SnapshotStore> task) {
    checkNotOwnThread();
    var _ =
        whileClosed(
            group,
            () -> {
              task.accept(storedGroups.logOfClosedGroup(), context.snapshotStore());
              return true;
            });
  }

  /**
   * Runs a call that uses the stores for a group that isn't open. Calls for the same group run one at a time. A stopping host
   * waits for the call before it closes the stores.
   */
  private <T> T whileClosed(GroupId group, Supplier<T> call) {
    if (group.equals(GroupId.HOST)) {
      throw new IllegalArgumentException(group + " is reserved for messages between hosts");
    }
    CompletableFuture<Void> own = new CompletableFuture<>();
    for (CompletableFuture<Void> other; (other = storeCalls.putIfAbsent(group, own)) != null; ) {
      context.runtime().join(other);
    }
    try {
      if (groups.containsKey(group)) {
        throw new IllegalArgumentException(group + " is already open on this host");
      } else if (stopReason.get() != null) {
        throw stopReason();
      }
      return call.get();
    } catch (StorageException e) {
      throw stopReason.get() == null ? e : stopReason();
    } finally {
      storeCalls.remove(group);
      own.complete(null);
    }
  }

  public HostAdmission admission() {
    return admission;
  }

  public StoredGroups storedGroups() {
    return storedGroups;
  }

  /** Makes the host stop as soon as one of its groups fails. */
  public void stopWithGroup() {
    isForOneGroup = true;
  }

  /** Returns the number of event-loop iterations that handled at least one event. */
  public long loopIterations() {
    return eventHandler.iterations();
  }

  /**
   * Transfers the leadership of all groups, stops them, then closes the transport and the stores. Completes every pending
   * future. Blocks; idempotent.
   *
   * @throws IllegalStateException if called on one of the host's own threads, which would deadlock
   */
  @Override
  public void close() {
    if (Thread.currentThread().equals(stopping) || stopLane.isCurrent()) {
      return; // called by a continuation while the host is already stopping
    }
    checkNotOwnThread();
    groups.values().forEach(GroupDriver::runClosingTasks);
    prepareStop(groups.values());
    NodeStoppedException reason = new NodeStoppedException("the node was closed");
    if (stopReason.compareAndSet(null, reason)) {
      terminate(stop(reason));
      groups.values().forEach(group -> group.stopped().onClosed());
    } else {
      context.runtime().join(terminated);
    }
  }

  /**
   * Transfers the leadership of these groups and writes their commit indexes to disk, for the next start. Blocks for two election
   * timeouts at most.
   */
  void prepareStop(Collection<GroupDriver<?>> stopping) {
    transferLeadership(stopping);
    List<GroupId> ids = stopping.stream().map(GroupDriver::group).toList();
    CompletableFuture<Void> submitted = onLoop(loop -> loop.persistCommitHints(ids));
    awaitBriefly(submitted.thenCompose(done -> context.writer().barrier()), "the commit hints");
  }

  /** Runs a task on the event loop. The future fails if the host stops first. */
  CompletableFuture<Void> onLoop(Consumer<HostEventHandler> task) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    context.inbox().put(new InboxItems.Task(task, done));
    return done;
  }

  /** Waits up to an election timeout for a step that a stopping host can do without. */
  private void awaitBriefly(CompletableFuture<?> step, String name) {
    if (!context
        .runtime()
        .awaitQuietly(step, Duration.ofNanos(context.config().electionTimeoutNanos()))) {
      log.debug("{}: stopping without {}", context.self(), name);
    }
  }

  /**
   * Transfers the leadership of these groups to other members, all in parallel, so that the groups don't have to wait for
   * an election timeout when this host stops. Blocks for at most an election timeout.
   */
  private void transferLeadership(Collection<GroupDriver<?>> stopping) {
    CompletableFuture<?>[] transfers =
        stopping.stream()
            .map(group -> group.transferLeadership(voter -> true, false))
            .toArray(CompletableFuture<?>[]::new);
    awaitBriefly(CompletableFuture.allOf(transfers), "all leadership transfers");
    List<GroupId> led = new ArrayList<>();
    for (GroupDriver<?> group : stopping) {
      CoreStatus status = group.status();
      if (status.role() == Role.LEADER && status.membership().membership().voters().size() > 1) {
        led.add(group.group());
      }
    }
    if (!led.isEmpty()) {
      log.info(
          "{}: stopping as the leader of {}, because no other voter was ready to take over. No"
              + " committed data is lost. The other voters elect a leader as soon as a majority of"
              + " all voters is running",
          context.self(),
          led.size() > GROUPS_LOGGED_MAX ? led.size() + " groups" : led);
    }
  }

  /** Removes a stopped group, so that it can be reopened. */
  void removeGroup(GroupDriver<?> closed) {
    groups.remove(closed.group(), closed);
  }

  void checkNotOwnThread() {
    if (isOwnThread()) {
      throw new IllegalStateException(
          "this call would deadlock on the thread " + Thread.currentThread().getName());
    }
  }

  private boolean isOwnThread() {
    return context.writer().ownsCurrentThread()
        || context.applyThreads().ownsCurrentThread()
        || isOnEventLoop();
  }

  boolean isOnEventLoop() {
    return eventLoop.isRunningOnCurrentThread();
  }

  /** Throws an {@link IllegalStateException} if the current thread would have to complete the awaited future itself. */
  void checkMayWait() {
    if (!isOwnThread()) {
      return;
    }
    IllegalStateException refusal =
        new IllegalStateException(
            context.self()
                + ": a callback waits for a future of its own node on the thread "
                + Thread.currentThread().getName()
                + ", which has to complete this future. Compose the futures instead, for example"
                + " with thenCompose, or run the callback on an executor of your own, for example"
                + " with thenAcceptAsync(callback, executor)");
    // The exception usually ends in a future that the application ignores, so it is also logged.
    if (!waitReported.getAndSet(true)) {
      log.error("{} (reported once)", refusal.getMessage(), refusal);
    }
    throw refusal;
  }

  private NodeStoppedException stopReason() {
    NodeStoppedException reason = stopReason.get();
    return reason != null ? reason : new NodeStoppedException("the node is stopping");
  }

  /**
   * Stops a group that is damaged, or whose state machine has failed. Even an {@link OutOfMemoryError} stops only this group: it has
   * interrupted no other work, and may recur after each start.
   */
  void failGroup(GroupId id, String description, Throwable cause) {
    GroupDriver<?> group = groups.get(id);
    if (group == null || isForOneGroup) {
      fail(description, cause);
      return;
    }
    log.error("{}: {}", context.self(), description, cause);
    group.fail(new NodeStoppedException(description, cause));
  }

  private void fail(String description, Throwable cause) {
    // The sender must be closed first: a node with an unreliable state or disk must not send
    // messages.
    context.peerSender().close();
    NodeStoppedException reason =
        new NodeStoppedException("the node stopped: " + description, cause);
    if (!stopReason.compareAndSet(null, reason)) {
      return;
    }
    CompletableFuture<Void> idle = stop(reason);
    log.error("{}: stopping the node after a fatal error: {}", context.self(), description, cause);
    stopLane.execute(() -> {
      failed.complete(reason);
      groups.values().forEach(group -> group.stopped().onFailed(reason));
      terminate(idle);
    });
  }

  /** Adds a handler for a failure of the whole host, even a past one; see {@link io.balsa.raft.RaftHost#onFailure}. */
  public void onFailure(Consumer<NodeStoppedException> handler) {
    var _ = failed.thenAccept(reason -> runFailureHandler(() -> handler.accept(reason)));
  }

  /** Runs a handler of the application on a thread of its own. */
  void runFailureHandler(Runnable handler) {
    if (!failureHandlers.tryExecute(handler)) {
      context.runtime().lane("balsa-failure-" + context.self()).execute(handler);
    }
  }

  /** Stops all communication and fails all pending requests. The future completes when the running steps have ended. */
  private CompletableFuture<Void> stop(NodeStoppedException reason) {
    stopping = Thread.currentThread();
    context.peerSender().close();
    CompletableFuture<Void> idle =
        CompletableFuture.allOf(
            CompletableFuture.allOf(storeCalls.values().toArray(CompletableFuture<?>[]::new)),
            admission.stop(reason),
            eventLoop.stop(),
            context.writer().stop(reason),
            context.applyThreads().stop(),
            context.timers().shutdown());
    context.listeners().shutdown();
    groups.values().forEach(group -> group.stop(reason));
    stopping = null;
    return idle;
  }

  private void terminate(CompletableFuture<Void> idle) {
    boolean isIdle = context.runtime().awaitQuietly(idle, Duration.ofNanos(Long.MAX_VALUE));
    CompletableFuture<?>[] tasks =
        groups.values().stream()
            .map(group -> group.executors().shutdown())
            .toArray(CompletableFuture<?>[]::new);
    if (isIdle && !context.runtime().awaitQuietly(CompletableFuture.allOf(tasks), STOP_PATIENCE)) {
      log.warn(
          "{}: log reads or snapshots didn't finish in time; closing the stores anyway",
          context.self());
    }
    close(transport);
    close(context.logStore());
    close(context.snapshotStore());
    terminated.complete(null);
  }

  private void close(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) {
      log.error("{}: failed to close {}", context.self(), part, e);
    }
  }

  <T> T await(CompletableFuture<T> future) {
    try {
      return context.runtime().join(future);
    } catch (CompletionException e) {
      if (e.getCause() instanceof RaftException recoveryFailure) {
        throw recoveryFailure;
      }
      throw new StorageException("can't recover the group: " + e.getCause(), e);
    }
  }

  private final class InboundHandler implements Transport.Inbound {
    @Override
    public HostIdentity identity() {
      return admission.identity();
    }

    @Override
    public Bytes clusterSecret() {
      return admission.clusterSecret();
    }

    @Override
    public void onMessages(NodeId from, List<GroupMessage> received) {
      List<GroupMessage> messages = new ArrayList<>(received.size());
      for (GroupMessage message : received) {
        if (admission.admits(from, message)) {
          messages.add(message);
        }
      }
      // The messages are split into small items, so that a full inbox doesn't drop a whole burst.
      for (int i = 0; i < messages.size(); i += MESSAGES_PER_ITEM) {
        int end = Math.min(messages.size(), i + MESSAGES_PER_ITEM);
        InboxItems.Messages part = InboxItems.Messages.of(from, messages.subList(i, end));
        context.peerSender().countTraffic(part.bytes());
        // Messages that don't fit into the inbox are dropped. Raft tolerates lost messages.
        var _ = context.inbox().offer(part);
      }
    }

    @Override
    public void onPeerUnreachable(NodeId peer) {
      context.inbox().put(new InboxItems.PeerUnreachable(peer));
    }

    /** Handles an unsent proposal like one that the peer has rejected: in both cases, the commands are in no log. */
    @Override
    public void onDiscarded(NodeId to, GroupMessage message) {
      if (message.message() instanceof ProposeRequest request) {
        ProposeRejected rejection =
            new ProposeRejected(
                request.term(),
                request.firstProposalId(),
                request.commands().size(),
                RejectReason.NO_LEADER);
        onMessages(to, List.of(context.peerSender().wrap(message.group(), rejection)));
      }
    }

    @Override
    public List<GroupMessage> messagesToStranger(NodeId node) {
      List<GroupMessage> messages = new ArrayList<>();
      groups.values().forEach(group -> group.exclusionOf(node).ifPresent(messages::add));
      // Starts at a random group, because the transport may send only the beginning of the list.
      Collections.rotate(messages, context.runtime().random().nextInt());
      return messages;
    }
  }
}
