package io.balsa.raft.server.locks;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.expiry.LeaseTimer;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand;
import io.balsa.raft.server.wire.JobLeasesWire.JobCommand.Action;
import io.balsa.raft.server.wire.JobLeasesWire.JobLease;
import io.balsa.raft.server.wire.JobLeasesWire.JobSnapshot;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state of {@code JobLeases}; see decision 74. The leader reports the age of a lease when it reaches a limit, and at checkpoints, which outlast restarts. */
public final class JobLeaseMachine implements LeaseMachine, RaftNode.Aware, StateMachine<Bytes> {
  /*
   * No replica measures the time during which all are down. A held lease doesn't count it, because its job may still run, and
   * the time of day can jump. A released lease only spaces the runs, so the time of day ends it too.
   */
  public static final Bytes GRANTED = Bytes.wrap(new byte[] {1});
  private static final int LEASES_MAX = 10_000;
  private static final long CHECKPOINT_MILLIS_MIN = 1_000;
  private static final long CHECKPOINT_MILLIS_MAX = 10_000;

  private final Map<Long, JobLease> byId = new ConcurrentSkipListMap<>();
  private final Map<String, JobLease> byJob = new HashMap<>();
  private final LeaseTimer<Long> expiry = new LeaseTimer<>(this::report, this::isNewEpoch);
  private volatile long epoch;
  private long lastId;
  private @Nullable CommandContext context;

  /**
   * The id of the barrier: a lease without a job or an end, whose age is the time since the last recovery or restore. Epoch 0 has
   * no barrier.
   */
  private long barrierId;

  /** Returns a copy of all leases. Thread-safe. */
  List<JobLease> leases() {
    return List.copyOf(byId.values());
  }

  @Override
  public void onNodeCreated(RaftNode<?> node) {
    expiry.start(node);
    node.addListener(status -> expiry.wake());
  }

  /**
   * Returns whether a recovery or restore has begun an epoch in which no command was applied yet. The first command starts the
   * wait for lost leases to expire, which shouldn't depend on a client's request. Thread-safe.
   */
  private boolean isNewEpoch(NodeStatus status) {
    return new EntryId(status.term(), 0).epoch() != epoch;
  }

  /**
   * Returns the command that records the ages of the due leases. If one is due only for a checkpoint, includes all leases, so
   * that their next checkpoints coincide. Thread-safe.
   */
  private Bytes report(List<LeaseTimer.Age<Long>> due) {
    JobCommand.Builder report = JobCommand.newBuilder().setAction(Action.AGE);
    for (var age : due.stream().anyMatch(this::isBelowLimit) ? expiry.ages() : due) {
      report.addAgesBuilder().setId(age.id()).setAgeMillis(NANOSECONDS.toMillis(age.nanos()));
    }
    return SessionStateMachine.withoutSession(Protobuf.encode(report));
  }

  private boolean isBelowLimit(LeaseTimer.Age<Long> age) {
    JobLease lease = byId.get(age.id());
    return lease != null && NANOSECONDS.toMillis(age.nanos()) < nextLimitMillis(lease);
  }

  private static long nextLimitMillis(JobLease lease) {
    return lease.getAgeMillis() < lease.getAtLeastMillis()
        ? lease.getAtLeastMillis()
        : lease.getAtMostMillis();
  }

  private void watch(JobLease lease) {
    // The interval at which a lease's age is recorded grows with the uptime, so that leases still
    // age if the replicas keep restarting.
    long checkpoint =
        Math.min(
            Math.max(expiry.uptime().toMillis(), CHECKPOINT_MILLIS_MIN), CHECKPOINT_MILLIS_MAX);
    long dueAge = Math.min(nextLimitMillis(lease), lease.getAgeMillis() + checkpoint);
    var reported =
        new LeaseTimer.Age<>(
            lease.getId(), lease.getId(), MILLISECONDS.toNanos(lease.getAgeMillis()));
    expiry.watch(reported, MILLISECONDS.toNanos(dueAge));
  }

  @Override
  public int version() {
    return VERSION_WITH_REVOCATIONS;
  }

  @Override
  public int requiredVersion(Bytes command) {
    return actionOf(command) == Action.REVOKE ? VERSION_WITH_REVOCATIONS : 0;
  }

  @Override
  public boolean isReserved(Bytes command) {
    Action action = actionOf(command);
    return action == Action.AGE || action == Action.REVOKE;
  }

  private static Action actionOf(Bytes command) {
    try {
      return LockMachine.decode(JobCommand.parser(), command).getAction();
    } catch (CommandRefusedException e) {
      return Action.UNRECOGNIZED;
    }
  }

  @Override
  public Bytes revocation(String job, long token) {
    return Protobuf.encode(
        JobCommand.newBuilder().setAction(Action.REVOKE).setJob(job).setToken(token));
  }

  @Override
  public Stream<Holder> holders(Predicate<String> jobs, long nowMillis) {
    return byJob.values().stream()
        .filter(lease -> jobs.test(lease.getJob()) && remainingMillis(lease, nowMillis) >= 0)
        .map(lease ->
            Holder.newBuilder()
                .setName(lease.getJob())
                .setToken(tokenOf(lease))
                .setHost(OriginText.decode(lease.getHost()))
                .setPid(lease.getPid())
                .setThread(OriginText.decode(lease.getThread()))
                .setAgeMillis(
                    lease.getAcquiredMillis() == 0
                        ? lease.getAgeMillis()
                        : Math.max(0, nowMillis - lease.getAcquiredMillis()))
                .setIsEnding(lease.getReleased())
                .setRemainingMillis(remainingMillis(lease, nowMillis))
                .build());
  }

  private static long tokenOf(JobLease lease) {
    return lease.getFirstId() == 0 ? lease.getId() : lease.getFirstId();
  }

  /** Returns an upper bound for the rest of a lease. It is negative if the time of day has ended the lease. */
  private static long remainingMillis(JobLease lease, long nowMillis) {
    long byTimeOfDay = lease.getReleased() ? nowMillis - lease.getStartedMillis() : 0;
    return lease.getAtMostMillis() - Math.max(lease.getAgeMillis(), byTimeOfDay);
  }

  @Override
  public void attach(CommandContext value) {
    context = value;
  }

  private boolean hasRevocations() {
    return Objects.requireNonNull(context).version() >= VERSION_WITH_REVOCATIONS;
  }

  private long nowMillis() {
    return Objects.requireNonNull(context).time().toEpochMilli();
  }

  @Override
  public Bytes apply(EntryId id, Bytes encoded) {
    JobCommand command = parse(encoded);
    if (id.epoch() != epoch) {
      epoch = id.epoch();
      byId.remove(barrierId);
      expiry.forget(barrierId);
      barrierId = ++lastId;
      put(JobLease.newBuilder().setId(barrierId).setAtMostMillis(Long.MAX_VALUE).build());
    }
    Action action = command.getAction();
    JobLease old = unlessEnded(byJob.get(command.getJob()));
    if (action == Action.AGE) {
      command.getAgesList().forEach(report -> age(report.getId(), report.getAgeMillis()));
    } else if (action == Action.ACQUIRE && old == null && !mayHaveLostHolder(command)) {
      start(command, acquired(command));
    } else if (action == Action.REVOKE) {
      if (old != null && tokenOf(old) == command.getToken()) {
        remove(old);
      }
    } else if (old == null || !old.getHolder().equals(command.getHolder())) {
      return Bytes.EMPTY;
    } else if (action == Action.RELEASE) {
      release(old);
    } else if (action == Action.EXTEND && old.getId() > barrierId) {
      remove(old);
      start(command, extended(old));
    } else {
      return Bytes.EMPTY;
    }
    return GRANTED;
  }

  /**
   * Returns whether a recovery or restore may have lost a lease that is still valid: the requested duration hasn't passed since
   * then.
   */
  private boolean mayHaveLostHolder(JobCommand command) {
    JobLease barrier = byId.get(barrierId);
    return barrier != null && barrier.getAgeMillis() <= command.getAtMostMillis();
  }

  /** Removes a released lease that the time of day has ended, and then returns null. */
  private @Nullable JobLease unlessEnded(@Nullable JobLease lease) {
    if (lease != null && remainingMillis(lease, nowMillis()) < 0) {
      remove(lease);
      return null;
    }
    return lease;
  }

  private JobLease.Builder acquired(JobCommand command) {
    return hasRevocations()
        ? JobLease.newBuilder()
            .setHost(OriginText.shorten(command.getHost()))
            .setPid(command.getPid())
            .setThread(OriginText.shorten(command.getThread()))
            .setAcquiredMillis(nowMillis())
        : JobLease.newBuilder();
  }

  private JobLease.Builder extended(JobLease old) {
    return hasRevocations()
        ? old.toBuilder().setFirstId(tokenOf(old)).clearAgeMillis().clearReleased()
        : JobLease.newBuilder();
  }

  private void release(JobLease lease) {
    JobLease.Builder released = lease.toBuilder().setAtMostMillis(lease.getAtLeastMillis());
    if (hasRevocations()) {
      released.setReleased(true);
      if (lease.getStartedMillis() == 0) {
        released.setStartedMillis(nowMillis() - lease.getAgeMillis());
      }
    }
    put(released.build());
  }

  private void start(JobCommand command, JobLease.Builder lease) {
    if (byJob.size() >= LEASES_MAX) {
      throw new CommandRefusedException(
          "the group already has " + LEASES_MAX + " job leases; use fewer or shorter ones");
    }
    if (hasRevocations()) {
      // Ids keep up with the clock, so that a recovered or new group doesn't repeat one.
      lastId = Math.max(lastId, Math.min(nowMillis(), LockMachine.CLOCK_MILLIS_MAX) * 1000);
      lease.setStartedMillis(nowMillis());
    }
    put(
        lease
            .setId(++lastId)
            .setJob(command.getJob())
            .setHolder(command.getHolder())
            .setAtMostMillis(command.getAtMostMillis())
            .setAtLeastMillis(command.getAtLeastMillis())
            .build());
  }

  private void age(long id, long millis) {
    JobLease lease = unlessEnded(byId.get(id));
    if (lease != null && millis > lease.getAgeMillis()) {
      put(lease.toBuilder().setAgeMillis(millis).build());
    }
  }

  /** Stores a lease, or removes it if it has ended. */
  private void put(JobLease lease) {
    if (lease.getAgeMillis() >= lease.getAtMostMillis()) {
      remove(lease);
      return;
    }
    byId.put(lease.getId(), lease);
    watch(lease);
    if (lease.getId() != barrierId) {
      byJob.put(lease.getJob(), lease);
    }
  }

  private void remove(JobLease lease) {
    byId.remove(lease.getId());
    expiry.forget(lease.getId());
    byJob.remove(lease.getJob());
  }

  private JobCommand parse(Bytes encoded) {
    JobCommand command = LockMachine.decode(JobCommand.parser(), encoded);
    if (command.getAction() == Action.UNRECOGNIZED
        || (command.getAction() == Action.REVOKE && !hasRevocations())) {
      throw new CommandRefusedException("the action for a job lease is unknown");
    }
    int chars = Math.max(command.getJob().length(), command.getHolder().length());
    if (chars > LockMachine.TEXT_CHARS_MAX) {
      throw new CommandRefusedException(
          "a job or holder may have at most " + LockMachine.TEXT_CHARS_MAX + " characters");
    }
    return command;
  }

  @Override
  public Snapshot capture() {
    JobSnapshot state =
        JobSnapshot.newBuilder()
            .setEpoch(epoch)
            .setLastId(lastId)
            .setBarrierId(barrierId)
            .addAllLeases(byId.values())
            .build();
    return state::writeDelimitedTo;
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    JobSnapshot state = JobSnapshot.parseDelimitedFrom(snapshot);
    expiry.forgetAll();
    byId.clear();
    byJob.clear();
    epoch = state.getEpoch();
    lastId = state.getLastId();
    barrierId = state.getBarrierId();
    state.getLeasesList().forEach(this::put);
  }
}
