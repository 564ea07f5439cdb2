package io.balsa.raft.driver;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.StateMachine;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a command out of the log until the group has finalized the version that it requires. Thread-safe.
 *
 * <p>A read barrier precedes each refusal, because this node may lag. The members of a new group get two election timeouts
 * to report their versions.
 */
public final class VersionGate<R> {
  private static final int HELD_OVERHEAD_BYTES = 512;

  private final GroupDriver<R> group;
  private final HostContext host;
  private final Queue<Held<R>> paused = new ConcurrentLinkedQueue<>();
  private final AtomicLong heldBytes = new AtomicLong();

  /** The group's finalized state machine version when it was last looked up. Commands up to this version need no further check. */
  private volatile int reached;

  private record Held<R>(Bytes command, int version, ProposalListener<R> listener, long deadline) {
    long bytes() {
      return (long) command.size() + HELD_OVERHEAD_BYTES;
    }
  }

  VersionGate(GroupDriver<R> group, HostContext host) {
    this.group = group;
    this.host = host;
    var _ = group.stopped().whenComplete((done, failure) -> resumeAll());
  }

  /** Returns the failure of a state machine that is older than its group, and could misread the log or a snapshot. */
  static Optional<InvalidConfigException> tooOld(
      String group, StateMachine<?> stateMachine, Membership membership) {
    if (stateMachine instanceof WitnessState || stateMachine.version() >= membership.version()) {
      return Optional.empty();
    }
    return Optional.of(
        new InvalidConfigException(
            "%s has reached version %d, but this node's state machine has version %d. Upgrade this node"
                .formatted(group, membership.version(), stateMachine.version())));
  }

  /**
   * Holds back a command until it is known whether the group has finalized the version that the command requires, and then
   * proposes or refuses it.
   *
   * @param onTimeout runs after the proposal timeout, unless the returned timer is cancelled
   */
  public RaftRuntime.Timer hold(
      Bytes command, int version, ProposalListener<R> listener, Runnable onTimeout) {
    if (heldBytes.get() >= host.config().inboxBytesMax()) {
      listener.onRejected(RejectReason.OVERLOADED, Optional.empty());
      return () -> {};
    }
    long deadline = host.now() + 2 * host.config().electionTimeoutNanos();
    Held<R> held = new Held<>(command, version, listener, deadline);
    heldBytes.addAndGet(held.bytes());
    check(held);
    Duration timeout = Duration.ofNanos(host.config().proposalTimeoutNanos());
    return host.timers().schedule(timeout, () -> group.completions().add(onTimeout));
  }

  public boolean hasReached(int version) {
    if (version > reached) {
      reached = committed().version();
    }
    return version <= reached;
  }

  private Membership committed() {
    return group.status().committedMembership().membership();
  }

  private void check(Held<R> held) {
    var _ =
        group.readCommitted(index -> index).whenComplete((index, failure) -> decide(held, failure));
  }

  private void decide(Held<R> held, @Nullable Throwable failure) {
    Membership membership = committed();
    boolean isAboutToReach = membership.versions().initialMax().orElse(0) >= held.version();
    if (failure == null && isAboutToReach && host.now() - held.deadline() < 0) {
      pause(held);
      return;
    }
    heldBytes.addAndGet(-held.bytes());
    if (failure instanceof NodeStoppedException stopped) {
      held.listener().onStopped(stopped);
    } else if (failure != null) {
      RejectReason reason =
          failure instanceof ReadFailedException read ? read.reason() : RejectReason.NO_LEADER;
      held.listener().onRejected(reason, group.status().leader());
    } else if (membership.version() >= held.version()) {
      group.propose(held.command(), held.listener());
    } else {
      held.listener().onRefused(refusal(membership, held.version()));
    }
  }

  private static String refusal(Membership membership, int version) {
    SortedSet<NodeId> older = membership.olderThan(version);
    return "the command requires version %d, but the group has version %d. %s the upgrade"
        .formatted(
            version,
            membership.version(),
            older.isEmpty()
                ? "Finalize"
                : "Upgrade and start " + older + ", or remove them, and then finalize");
  }

  private void pause(Held<R> held) {
    paused.add(held);
    host.timers().schedule(Duration.ofNanos(host.config().heartbeatIntervalNanos()), this::resume);
    if (group.stopped().isDone()) {
      resumeAll();
    }
  }

  private void resume() {
    Optional.ofNullable(paused.poll()).ifPresent(this::check);
  }

  /** Resumes all paused commands when the group stops, so that they fail. Their timers never fire once the host has stopped. */
  private void resumeAll() {
    while (!paused.isEmpty()) {
      resume();
    }
  }
}
