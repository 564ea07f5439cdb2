package io.balsa.raft;

import io.balsa.raft.driver.GroupDriver;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Adds or removes a member. During an election, or if the group is busy with another change, such as the promotion of the
 * member that was added before, the request is repeated for up to ten seconds, each time based on the new membership.
 */
final class MemberRequest extends PendingProposal<Membership> {
  private static final Duration WAIT_MAX = Duration.ofSeconds(10);

  private static final Set<RejectReason> TEMPORARY =
      EnumSet.of(
          RejectReason.NO_LEADER,
          RejectReason.NOT_LEADER,
          RejectReason.LEADER_CHANGED,
          RejectReason.LEADERSHIP_TRANSFER,
          RejectReason.CHANGE_IN_PROGRESS,
          RejectReason.MEMBERSHIP_MISMATCH);

  private static final long PAUSE_MILLIS = 50;

  private final GroupDriver<?> group;
  private final Supplier<MembershipChange> change;
  private final long startNanos = System.nanoTime();

  private MemberRequest(GroupDriver<?> group, Supplier<MembershipChange> change) {
    super(group);
    this.group = group;
    this.change = change;
  }

  /** @param change returns the change of the membership that this node knows */
  static MemberRequest send(GroupDriver<?> group, Supplier<MembershipChange> change) {
    MemberRequest request = new MemberRequest(group, change);
    request.send();
    return request;
  }

  private void send() {
    group.changeMembership(change.get(), this);
  }

  @Override
  public void onRejected(RejectReason reason, Optional<NodeId> leader) {
    if (TEMPORARY.contains(reason) && System.nanoTime() - startNanos < WAIT_MAX.toNanos()) {
      var unused =
          new CompletableFuture<Void>()
              .completeOnTimeout(null, PAUSE_MILLIS, TimeUnit.MILLISECONDS)
              .thenRun(this::sendAgain);
    } else {
      super.onRejected(reason, leader);
    }
  }

  private void sendAgain() {
    try {
      send();
    } catch (RuntimeException e) {
      completeExceptionally(e);
    }
  }
}
