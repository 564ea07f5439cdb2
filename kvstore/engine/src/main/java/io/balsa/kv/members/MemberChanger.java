package io.balsa.kv.members;

import io.balsa.kv.api.KvError;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.kv.request.RequestRouter;
import io.balsa.kv.request.TryAgainException;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Changes the member list by compare-and-set. If another change comes first, plans the change again, until the request
 * timeout. Thread-safe; no method blocks.
 */
final class MemberChanger {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(20);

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

  /**
   * Runs the plan after a read barrier, and completes when this member has applied the change. After a TIMEOUT or
   * SERVER_STOPPED, the outcome is unknown. After all other errors, the list is unchanged.
   *
   * @param requester the user or the client certificate to record with the change
   */
  CompletableFuture<Void> change(String requester, Plan plan) {
    RequestRouter router = context.router();
    return router.retrying(
        RETRY_PAUSE, () -> router.commandBarrier().thenCompose(passed -> propose(requester, plan)));
  }

  /** Makes a change that no client has requested. */
  CompletableFuture<Void> change(Plan plan) {
    return change("", plan);
  }

  private CompletableFuture<Void> propose(String requester, Plan plan) {
    NodeStatus status = context.replica().status();
    if (status.membership().isJoint()
        || !status.membership().equals(status.committedMembership())) {
      throw new TryAgainException(KvError.TIMEOUT);
    }
    Optional<MembershipChange> change = plan.apply(rules(status));
    if (change.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return context
        .node()
        .changeMembership(new MemberList(status.membership()).requestedBy(requester, change.get()))
        .exceptionallyCompose(
            stopped -> CompletableFuture.failedFuture(KvError.SERVER_STOPPED.exception()))
        .thenAccept(MemberChanger::requireChanged);
  }

  private static void requireChanged(Outcome<Membership> outcome) {
    if (outcome instanceof Outcome.Rejected<Membership> rejected) {
      switch (rejected.reason()) {
        case NOTHING_TO_CHANGE -> {}
        case NOT_CAUGHT_UP -> throw KvError.LEARNER_NOT_READY.exception();
        default -> throw new TryAgainException(KvError.TIMEOUT);
      }
    } else if (!(outcome instanceof Outcome.Committed)) {
      throw KvError.TIMEOUT.exception();
    }
  }

  /** Returns the rules for the newest list in the log, which may be outdated without a read barrier. */
  MemberRules rules(NodeStatus status) {
    return new MemberRules(
        new MemberList(status.membership()), status.membershipId(), settings, ages);
  }
}
