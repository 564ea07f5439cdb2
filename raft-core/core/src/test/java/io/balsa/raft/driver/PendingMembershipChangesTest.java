package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.ProposalDecision;
import io.balsa.raft.protocol.proposal.ProposalIds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The outcome that is reported for a membership change. */
final class PendingMembershipChangesTest {
  private static final long TIMEOUT = 1_000;
  private static final NodeId N1 = NodeId.of("n1");
  private static final Membership OLD = Membership.ofVoters(List.of(N1));
  private static final Membership NEW = Membership.ofVoters(List.of(NodeId.of("n2")));
  private static final Membership JOINT =
      new Membership(
          NEW.voters(), OLD.voters(), Collections.unmodifiableSortedSet(new TreeSet<>()));
  private static final EntryId BEGIN = new EntryId(3, 10);
  private static final EntryId END = new EntryId(4, 12);

  private final PendingMembershipChanges changes = new PendingMembershipChanges(1, TIMEOUT);
  private final List<String> outcomes = new ArrayList<>();

  @Test
  void changeIsCommittedWhenJointMembershipIsLeft() {
    accepted();
    changes.onApplied(List.of(Entry.membership(BEGIN, JOINT), Entry.noop(new EntryId(4, 11))));
    assertThat(outcomes).isEmpty();
    changes.onApplied(List.of(Entry.membership(END, NEW)));
    assertThat(outcomes).containsExactly("committed " + END + " " + NEW);
    assertThat(changes.nextDeadline()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void changeOfLearnersIsCommittedInOneStep() {
    accepted();
    changes.onApplied(List.of(Entry.membership(BEGIN, NEW)));
    assertThat(outcomes).containsExactly("committed " + BEGIN + " " + NEW);
  }

  /** A follower can receive the leader's decision after the entries. */
  @Test
  void changeIsCommittedIfItsEntriesWereAppliedBeforeTheDecision() {
    long id = changes.register(new Recorder(), 0).orElseThrow();
    changes.onApplied(List.of(Entry.membership(BEGIN, JOINT), Entry.noop(new EntryId(4, 11))));
    changes.onDecision(new ProposalDecision.Accepted(id, 1, BEGIN));
    assertThat(outcomes).isEmpty();
    changes.onApplied(List.of(Entry.membership(END, NEW)));
    assertThat(outcomes).containsExactly("committed " + END + " " + NEW);

    id = changes.register(new Recorder(), 0).orElseThrow();
    changes.onDecision(new ProposalDecision.Accepted(id, 1, END));
    assertThat(outcomes).hasSize(2).endsWith("committed " + END + " " + NEW);

    id = changes.register(new Recorder(), 0).orElseThrow();
    changes.onDecision(new ProposalDecision.Accepted(id, 1, new EntryId(3, 12)));
    assertThat(outcomes).hasSize(3).endsWith("unknown");
  }

  @Test
  void earlierMembershipEntryIsIgnored() {
    accepted();
    changes.onApplied(List.of(Entry.membership(new EntryId(3, 9), OLD)));
    assertThat(outcomes).isEmpty();
  }

  @Test
  void otherEntryAtItsIndexSupersedesChange() {
    accepted();
    changes.onApplied(List.of(Entry.membership(new EntryId(4, 10), NEW)));
    assertThat(outcomes).containsExactly("rejected " + RejectReason.SUPERSEDED);
  }

  @Test
  void snapshotOverItsFirstEntryLeavesOutcomeUnknown() {
    accepted();
    changes.onSnapshotInstalled(
        new SnapshotMeta(new EntryId(4, 20), new MembershipEntry(END, NEW)));
    assertThat(outcomes).containsExactly("unknown");
  }

  @Test
  void snapshotOverItsLastEntryCommitsChange() {
    accepted();
    changes.onApplied(List.of(Entry.membership(BEGIN, JOINT)));
    changes.onSnapshotInstalled(
        new SnapshotMeta(new EntryId(4, 11), new MembershipEntry(BEGIN, JOINT)));
    assertThat(outcomes).isEmpty();
    changes.onSnapshotInstalled(
        new SnapshotMeta(new EntryId(4, 20), new MembershipEntry(END, NEW)));
    assertThat(outcomes).containsExactly("committed " + END + " " + NEW);
  }

  @Test
  void rejectionIsReported() {
    long id = changes.register(new Recorder(), 0).orElseThrow();
    changes.onDecision(
        new ProposalDecision.Rejected(id, 1, RejectReason.NOT_LEADER, Optional.of(N1)));
    assertThat(outcomes).containsExactly("rejected " + RejectReason.NOT_LEADER);
  }

  @Test
  void changeTimesOutAsUnknownAndIsReportedOnce() {
    accepted();
    assertThat(changes.nextDeadline()).isEqualTo(TIMEOUT);
    changes.expire(TIMEOUT - 1);
    assertThat(outcomes).isEmpty();
    changes.expire(TIMEOUT);
    changes.onApplied(List.of(Entry.membership(BEGIN, NEW)));
    assertThat(outcomes).containsExactly("unknown");
  }

  @Test
  void stopCompletesPendingAndLaterChanges() {
    accepted();
    changes.stop(new NodeStoppedException("closed"));
    assertThat(changes.register(new Recorder(), 0)).isEmpty();
    assertThat(outcomes).containsExactly("stopped", "stopped");
  }

  private void accepted() {
    long id = changes.register(new Recorder(), 0).orElseThrow();
    ProposalDecision decision = new ProposalDecision.Accepted(id, 1, BEGIN);
    assertThat(ProposalIds.isMembershipChange(decision.firstProposalId())).isTrue();
    changes.onDecision(decision);
  }

  private final class Recorder implements ProposalListener<Membership> {
    @Override
    public void onCommitted(EntryId id, Membership result) {
      outcomes.add("committed " + id + " " + result);
    }

    @Override
    public void onRefused(String reason) {
      throw new AssertionError("a membership change was refused: " + reason);
    }

    @Override
    public void onRejected(RejectReason reason, Optional<NodeId> leader) {
      outcomes.add("rejected " + reason);
    }

    @Override
    public void onUnknown() {
      outcomes.add("unknown");
    }

    @Override
    public void onStopped(NodeStoppedException reason) {
      outcomes.add("stopped");
    }
  }
}
