package io.balsa.kv.members;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Changes the member list by compare-and-set. If another change comes first, plans the change again, until the request
 * timeout. Thread-safe; no method blocks.
 */
final class MemberChanger {
  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS, Runnable::run);

  /** Returns the change to make, or empty if none is needed. Throws a {@link KvException} to refuse the request. */
  interface Plan extends Function<MemberRules, Optional<MembershipChange>> {}

  private final MemberContext context;
  private final ClusterService.Rules settings;
  private final MemberRules.ConnectionAges ages;

  MemberChanger(MemberContext context, ClusterService.Rules settings, PeerNetwork network) {
    this.context = context;
    this.settings = settings;
    this.ages =
        id ->
            id.equals(context.self())
                ? Optional.of(MemberRules.STABLE_AFTER)
                : network.connectionAge(id.toNodeId());
  }

  boolean isConnected(MemberId id) {
    return ages.apply(id).isPresent();
  }

  /**
   * Runs the plan after a read barrier, and completes when this member has applied the change. After a TIMEOUT or
   * SERVER_STOPPED, the outcome is unknown. After all other errors, the list is unchanged.
   */
  CompletableFuture<Void> change(Plan plan) {
    return attempt(plan, System.nanoTime() + settings.timeout().toNanos());
  }

  private CompletableFuture<Void> attempt(Plan plan, long deadline) {
    return context.router().commandBarrier().thenCompose(passed -> propose(plan, deadline));
  }

  private CompletableFuture<Void> propose(Plan plan, long deadline) {
    NodeStatus status = context.replica().status();
    if (status.membership().isJoint()
        || !status.membership().equals(status.committedMembership())) {
      return retry(plan, deadline);
    }
    Optional<MembershipChange> change = plan.apply(rules(status));
    if (change.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return context
        .replica()
        .changeMembership(change.get())
        .exceptionallyCompose(
            stopped -> CompletableFuture.failedFuture(KvError.SERVER_STOPPED.exception()))
        .thenCompose(outcome -> onOutcome(outcome, plan, deadline));
  }

  private CompletableFuture<Void> onOutcome(Outcome<Membership> outcome, Plan plan, long deadline) {
    if (outcome instanceof Outcome.Rejected<Membership> rejected) {
      return switch (rejected.reason()) {
        case NOTHING_TO_CHANGE -> CompletableFuture.completedFuture(null);
        case NOT_CAUGHT_UP -> throw KvError.LEARNER_NOT_READY.exception();
        default -> retry(plan, deadline);
      };
    }
    if (outcome instanceof Outcome.Committed) {
      return CompletableFuture.completedFuture(null);
    }
    throw KvError.TIMEOUT.exception();
  }

  private CompletableFuture<Void> retry(Plan plan, long deadline) {
    if (System.nanoTime() - deadline > 0) {
      throw KvError.TIMEOUT.exception();
    }
    return CompletableFuture.runAsync(() -> {}, AFTER_PAUSE)
        .thenCompose(paused -> attempt(plan, deadline));
  }

  /** Returns the rules for the newest list in the log, which may be outdated without a read barrier. */
  MemberRules rules(NodeStatus status) {
    return new MemberRules(
        new MemberList(status.membership()), status.membershipId(), settings, ages);
  }
}
