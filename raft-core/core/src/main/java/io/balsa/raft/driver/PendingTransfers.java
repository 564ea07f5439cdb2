package io.balsa.raft.driver;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.CoreStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One group's pending leadership transfers. Thread-safe. */
final class PendingTransfers {

  private final List<Waiter> waiters = new ArrayList<>();
  private @Nullable NodeStoppedException stopped;

  private record Waiter(NodeId target, long deadlineNanos, CompletableFuture<Void> future) {}

  /** Returns why leadership can't be transferred to the target, or empty if it can. */
  static Optional<String> rejectionReason(
      NodeId target, CoreStatus status, Optional<NodeId> activeTarget) {
    if (status.role() != Role.LEADER) {
      String leader = status.leader().map(NodeId::value).orElse("unknown");
      return Optional.of("this node isn't the leader; the leader is " + leader);
    }
    Membership membership = status.membership().membership();
    if (!membership.voters().contains(target)) {
      String problem =
          membership.contains(target) ? "isn't a voter, or is being demoted" : "isn't a member";
      return Optional.of(target + " can't become the leader: it " + problem);
    }
    if (membership.isWitness(target)) {
      return Optional.of(target + " can't become the leader: it is a witness and stores no data");
    }
    return activeTarget.map(active -> "a leadership transfer to " + active + " is in progress");
  }

  /** Adds a pending transfer. Called only on the event loop. */
  void add(NodeId target, CompletableFuture<Void> future, long deadlineNanos) {
    NodeStoppedException reason;
    synchronized (this) {
      reason = stopped;
      if (reason == null) {
        waiters.add(new Waiter(target, deadlineNanos, future));
      }
    }
    if (reason != null) {
      future.completeExceptionally(reason);
    }
  }

  /** Completes the futures of transfers that have succeeded, failed or expired. Called only on the event loop. */
  void update(CoreStatus status, Optional<NodeId> activeTarget, long nowNanos) {
    Optional<NodeId> newLeader = status.leader().filter(leader -> !leader.equals(status.self()));
    boolean isAborted = status.role() == Role.LEADER && activeTarget.isEmpty();
    List<Waiter> completed = new ArrayList<>();
    synchronized (this) {
      waiters.removeIf(waiter -> {
        boolean isCompleted =
            newLeader.isPresent() || isAborted || waiter.deadlineNanos() <= nowNanos;
        return isCompleted && completed.add(waiter);
      });
    }
    for (Waiter waiter : completed) {
      if (newLeader.isPresent()) {
        waiter.future().complete(null);
      } else {
        waiter.future().completeExceptionally(transferFailure(waiter, status));
      }
    }
  }

  private static IllegalStateException transferFailure(Waiter waiter, CoreStatus status) {
    String reason = " didn't become the leader: it has stopped, or needed too long. ";
    String state =
        status.role() == Role.LEADER
            ? status.self() + " is still the leader, and accepts commands again"
            : "No leader is known yet";
    return new IllegalStateException(waiter.target() + reason + state);
  }

  synchronized long nextDeadline() {
    long next = Long.MAX_VALUE;
    for (Waiter waiter : waiters) {
      next = Math.min(next, waiter.deadlineNanos());
    }
    return next;
  }

  /** Fails all pending and future transfers. Thread-safe; idempotent. */
  void stop(NodeStoppedException reason) {
    List<Waiter> all;
    synchronized (this) {
      stopped = reason;
      all = List.copyOf(waiters);
      waiters.clear();
    }
    all.forEach(waiter -> waiter.future().completeExceptionally(reason));
  }
}
