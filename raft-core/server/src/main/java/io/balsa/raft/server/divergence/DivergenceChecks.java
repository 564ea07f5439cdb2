package io.balsa.raft.server.divergence;

import io.balsa.raft.RaftNode;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.settings.ServerSettings;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** The divergence checks of all replicas of a host. Provides their threads, and limits how often they compare. Thread-safe. */
public final class DivergenceChecks implements AutoCloseable {
  /** The shortest time from a command until the comparison round that covers it, in election timeouts. */
  private static final int PAUSE_ELECTIONS_MIN = 5;

  /**
   * The pause between comparison rounds, as a multiple of their cost. The rounds of all groups together take a fiftieth of one
   * thread's time; at most twice that if their costs differ.
   */
  private static final int PAUSE_PER_COST = 50;

  /** The estimated time that the log entries of one comparison round cost. */
  private static final long ROUND_COST_NANOS = 500_000;

  /** How long a closing host waits for its snapshots, and how long if a group has diverged. */
  private static final Duration SAVE_PATIENCE = Duration.ofSeconds(5);

  private static final Duration DISPUTED_SAVE_PATIENCE = Duration.ofMinutes(1);

  final ServerSettings settings;
  private final RaftRuntime runtime;
  final RaftRuntime.Lane lane;
  final RaftRuntime.Pool pool;

  /** The threads that compute digests by scanning a state on disk, which can take hours. */
  final RaftRuntime.Pool scanPool;

  private final Map<Long, DivergenceCheck> checks = new ConcurrentSkipListMap<>();

  /** The number of replicas with commands that await a comparison, and the total cost of their rounds. Used on the lane. */
  private long busyReplicas;

  private long busyCostNanos;

  public DivergenceChecks(ServerSettings settings, RaftRuntime runtime) {
    this.settings = settings;
    this.runtime = runtime;
    lane = runtime.lane("balsa-compare");
    pool = runtime.pool("balsa-digest", 2);
    scanPool = runtime.pool("balsa-digest-scan", 2);
    lane.repeat(Duration.ofNanos(electionNanos() / 2), this::tick);
  }

  /**
   * Checks a replica until it stops. Call it before the node starts.
   *
   * @param finding the stored finding of an earlier start; usually empty
   * @param store stores a finding, or deletes it if it is empty. Must not block
   * @param setAside see {@link DivergenceCheck#onSuperseded}
   */
  public DivergenceCheck add(
      String name,
      RaftNode<?> node,
      SessionStateMachine<?> machine,
      Optional<Finding> finding,
      Consumer<Optional<Finding>> store,
      BiConsumer<SnapshotMeta, Supplier<Snapshot>> setAside) {
    long group = node.status().group().value();
    ReplayCheck replay =
        new ReplayCheck(machine, node.runtime(), electionNanos(), () -> node.status().lastIndex());
    Quarantine quarantine = new Quarantine(name, settings.self(), machine, replay, finding, store);
    DivergenceCheck check = new DivergenceCheck(this, node, machine, replay, quarantine, setAside);
    checks.put(group, check);
    machine.comparisonState().observe(check);
    node.addListener(status -> check.wake());
    var _ =
        node.stopped()
            .whenComplete((done, failure) -> {
              checks.remove(group, check);
              check.wakeWaiting();
            });
    return check;
  }

  /**
   * Watches a state machine that is about to be restored from an archive, unless the comparisons are off.
   *
   * @param lastIndex the entry at which the restore ends
   */
  public Optional<RestoreCheck> watchRestore(String name, StateMachine<?> machine, long lastIndex) {
    return machine instanceof SessionStateMachine<?> sessions && settings.comparesReplicas()
        ? Optional.of(
            new RestoreCheck(
                name,
                sessions,
                new ReplayCheck(sessions, runtime, electionNanos(), () -> lastIndex)))
        : Optional.empty();
  }

  /** Returns the check of a running replica. Witnesses and the metadata group have none. */
  public Optional<DivergenceCheck> of(long group) {
    return Optional.ofNullable(checks.get(group));
  }

  /** Returns the messages without the snapshots of quarantined replicas. */
  public List<GroupMessage> withoutDivergedState(List<GroupMessage> messages) {
    for (GroupMessage message : messages) {
      if (hasDivergedState(message)) {
        return messages.stream().filter(each -> !hasDivergedState(each)).toList();
      }
    }
    return messages;
  }

  private boolean hasDivergedState(GroupMessage sent) {
    return sent.message() instanceof Message.InstallSnapshotRequest
        && of(sent.group().value()).filter(DivergenceCheck::withholdsSnapshots).isPresent();
  }

  private void tick() {
    List<DivergenceCheck> busy = checks.values().stream().filter(DivergenceCheck::isBusy).toList();
    busyReplicas = busy.size();
    busyCostNanos = busy.stream().mapToLong(check -> ROUND_COST_NANOS + check.costNanos()).sum();
    checks.values().forEach(DivergenceCheck::onTick);
  }

  /** Returns the time from a command until its comparison round, for a group whose last round had this cost. */
  long pauseNanos(long costNanos) {
    long own = ROUND_COST_NANOS + costNanos;
    // A group with cheap rounds gets an equal share of the time budget. A group with expensive
    // rounds waits only as long as one round of every busy group takes in that budget.
    long shared = Math.max(own, Math.min(own * busyReplicas, busyCostNanos));
    return Math.max(PAUSE_ELECTIONS_MIN * electionNanos(), PAUSE_PER_COST * shared);
  }

  /**
   * Prepares the replicas for closing, so that a finished comparison of digests or a snapshot covers every result that they have
   * sent to clients. They serve no clients afterwards. Blocks.
   */
  public void recordAnswers() {
    runtime.awaitQuietly(
        onAll(DivergenceCheck::compareBeforeClose), Duration.ofNanos(electionNanos()));
    boolean isDisputed = checks.values().stream().anyMatch(DivergenceCheck::isDisputed);
    runtime.awaitQuietly(
        onAll(DivergenceCheck::saveBeforeClose),
        isDisputed ? DISPUTED_SAVE_PATIENCE : SAVE_PATIENCE);
  }

  private CompletableFuture<Void> onAll(Function<DivergenceCheck, CompletableFuture<?>> step) {
    return CompletableFuture.allOf(
        checks.values().stream().map(step).toArray(CompletableFuture<?>[]::new));
  }

  long electionNanos() {
    return settings.config().electionTimeoutNanos();
  }

  /** Shuts down the threads, without waiting for a digest that is being computed. */
  @Override
  public void close() {
    lane.shutdown();
    scanPool.shutdown();
    pool.shutdown();
  }
}
