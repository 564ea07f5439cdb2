package io.balsa.raft;

import io.balsa.raft.driver.GroupDriver;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Changes the membership. During an election, or if the group is busy with another change, such as the promotion of the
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

  private static final Duration PAUSE = Duration.ofMillis(50);

  private final GroupDriver<?> group;
  private final Supplier<MembershipChange> change;
  private final long deadline;

  private MemberRequest(GroupDriver<?> group, Supplier<MembershipChange> change) {
    super(group);
    this.group = group;
    this.change = change;
    this.deadline = group.runtime().nanoTime() + WAIT_MAX.toNanos();
  }

  /** @param change computes the change from this node's current membership; called for each attempt */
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
    if (TEMPORARY.contains(reason) && group.runtime().nanoTime() < deadline) {
      CompletableFuture<Void> pause = new CompletableFuture<>();
      group.runtime().lane("balsa-member").schedule(PAUSE, () -> pause.complete(null));
      // Also waits for the node to stop, because the timer of a stopped node may never fire.
      var _ =
          CompletableFuture.anyOf(pause, group.stopped()).whenComplete((done, e) -> sendAgain(e));
    } else {
      super.onRejected(reason, leader);
    }
  }

  private void sendAgain(@Nullable Throwable failure) {
    if (group.stopped().isDone()) {
      completeExceptionally(
          failure != null ? failure : new NodeStoppedException("the node was closed"));
      return;
    }
    try {
      send();
    } catch (RuntimeException e) {
      completeExceptionally(e);
    }
  }
}
