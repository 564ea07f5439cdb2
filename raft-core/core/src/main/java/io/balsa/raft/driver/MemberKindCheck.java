package io.balsa.raft.driver;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.InstallSnapshotRequest;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a node was started as a witness although the membership lists it as a data member, or the reverse. Used
 * only on the event loop.
 */
final class MemberKindCheck {
  private static final Logger log = LoggerFactory.getLogger(MemberKindCheck.class);

  private final GroupContext<?> context;
  private final NodeId self;
  private boolean isReported;

  MemberKindCheck(GroupContext<?> context) {
    this.context = context;
    this.self = context.host().self();
  }

  void onMembership(Membership membership) {
    if (membership.contains(self) && membership.isWitness(self) != context.isWitness()) {
      report();
    }
  }

  /**
   * Reports the mismatch if this witness receives commands, which only data members get. A witness ignores commands, so its log
   * may never reach the membership that lists it as a data member.
   */
  void onMessage(Message message) {
    if (context.isWitness()
        && message instanceof AppendRequest request
        && request.entries().stream().anyMatch(entry -> entry.kind() == Entry.Kind.COMMAND)) {
      report();
    }
  }

  /**
   * Returns whether this node may store the snapshot. A witness must not store data, and a state machine must not restore
   * the empty snapshot of a witness.
   */
  boolean accepts(InstallSnapshotRequest request) {
    Membership membership = request.meta().membership().membership();
    onMembership(membership);
    return membership.isWitness(self) == context.isWitness();
  }

  private void report() {
    if (!isReported) {
      isReported = true;
      log.error(
          "{}: {} was started as a {}, but the membership lists it as a {}. It can't take part in"
              + " the group. {}",
          context.name(),
          self,
          context.isWitness() ? "witness" : "data member",
          context.isWitness() ? "data member" : "witness",
          WitnessState.HOW_TO_CHANGE_KIND);
    }
  }
}
