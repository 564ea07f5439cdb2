package io.balsa.raft.protocol.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.proposal.ForwardedProposals.Range;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProposalsTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final Bytes A = Bytes.utf8("a");
  private static final Bytes B = Bytes.utf8("b");

  @Test
  void forwardedProposalCompletesOrExpiresOnce() {
    ForwardedProposals proposals = new ForwardedProposals(100);
    proposals.add(new Range(1, 3), A, 7, 0);
    proposals.add(new Range(4, 1), A, 7, 50);
    assertThat(proposals.complete(1, 7)).isTrue();
    assertThat(proposals.complete(1, 7)).isFalse();
    assertThat(proposals.nextDeadline()).hasValue(150);
    assertThat(proposals.takeOverdue(149)).isEmpty();
    assertThat(proposals.takeOverdue(150)).containsExactly(new Range(4, 1));
    assertThat(proposals.isEmpty()).isTrue();
  }

  @Test
  void answerOfAnotherTermIsIgnored() {
    ForwardedProposals proposals = new ForwardedProposals(100);
    proposals.add(new Range(1, 1), A, 7, 0);
    assertThat(proposals.complete(1, 6)).isFalse();
    assertThat(proposals.complete(1, 8)).isFalse();
    assertThat(proposals.complete(1, 7)).isTrue();
  }

  @Test
  void requestIsLostOnceLaterTermIsCommittedWithoutItsCommand() {
    ForwardedProposals proposals = new ForwardedProposals(100);
    proposals.add(new Range(1, 2), A, 7, 0);
    proposals.add(new Range(3, 1), B, 8, 0);
    proposals.onAppended(Entry.command(new EntryId(7, 5), B));
    assertThat(proposals.takeLost(7, 50)).isEmpty();
    proposals.onAppended(Entry.command(new EntryId(8, 7), A));
    assertThat(proposals.takeLost(8, 50)).containsExactly(new Range(1, 2));
    assertThat(proposals.complete(1, 7)).isFalse();
    assertThat(proposals.nextDeadline()).hasValue(100);
  }

  @Test
  void requestWhoseCommandIsInTheLogWaitsBrieflyForItsResponse() {
    ForwardedProposals proposals = new ForwardedProposals(100);
    proposals.add(new Range(1, 1), A, 7, 0);
    proposals.add(new Range(2, 1), B, 7, 50);
    proposals.onAppended(Entry.command(new EntryId(7, 5), A));
    proposals.onAppended(Entry.command(new EntryId(7, 6), B));
    assertThat(proposals.takeLost(8, 120)).isEmpty();
    assertThat(proposals.takeOverdue(100)).containsExactly(new Range(1, 1));
    assertThat(proposals.takeOverdue(120)).containsExactly(new Range(2, 1));
  }

  @Test
  void equalCommandCountsOnlyForEarlierRequests() {
    ForwardedProposals proposals = new ForwardedProposals(100);
    proposals.add(new Range(1, 1), A, 7, 0);
    proposals.add(new Range(2, 1), A, 7, 0);
    assertThat(proposals.complete(1, 7)).isTrue();
    proposals.onAppended(Entry.command(new EntryId(7, 5), A));
    proposals.add(new Range(3, 1), A, 7, 0);
    assertThat(proposals.takeLost(8, 50)).containsExactly(new Range(3, 1));
  }

  @Test
  void snapshotMayContainAnyPendingRequest() {
    ForwardedProposals proposals = new ForwardedProposals(100);
    proposals.add(new Range(1, 1), A, 7, 0);
    proposals.onUnknownEntries();
    assertThat(proposals.takeLost(8, 50)).isEmpty();
  }

  @Test
  void duplicateReorderedAndOldProposalsAreRecognized() {
    ProposalDeduplicator deduplicator = new ProposalDeduplicator(7);
    deduplicator.record(N1, 5);
    assertThat(deduplicator.isNew(7, N1, 6)).isTrue();
    assertThat(deduplicator.isNew(7, N2, 1)).isTrue();
    assertThat(deduplicator.isNew(7, N1, 5)).as("repeated").isFalse();
    assertThat(deduplicator.isNew(7, N1, 4)).as("reordered or repeated").isFalse();
    assertThat(deduplicator.isNew(6, N1, 6)).as("from an earlier term").isFalse();
  }

  @Test
  void proposalIdsOfPreviousIncarnationsAreNotReused() {
    SplittableRandom chance = new SplittableRandom(1);
    List<Long> firstIds = Stream.generate(() -> ProposalIds.first(chance)).limit(10).toList();
    ProposalDeduplicator deduplicator = new ProposalDeduplicator(7);
    for (long first : firstIds) {
      assertThat(deduplicator.isNew(7, N1, first)).isTrue();
      deduplicator.record(N1, first);
      deduplicator.record(N1, first + 9);
    }
    for (long first : firstIds) {
      assertThat(deduplicator.isNew(7, N1, first + 9)).as("repeated").isFalse();
      assertThat(deduplicator.isNew(7, N1, first + 10)).isTrue();
    }
  }

  @Test
  void uncommittedBytesAreBoundedAndFreedOnCommit() {
    UncommittedBytes bytes = new UncommittedBytes(100);
    assertThat(bytes.hasRoomFor(500)).as("a single proposal may exceed the limit").isTrue();
    bytes.onAppended(5, 60);
    assertThat(bytes.hasRoomFor(40)).isTrue();
    assertThat(bytes.hasRoomFor(41)).isFalse();
    bytes.onAppended(7, 40);
    bytes.freeThrough(6);
    assertThat(bytes.hasRoomFor(60)).isTrue();
    assertThat(bytes.hasRoomFor(61)).isFalse();
    bytes.freeThrough(7);
    assertThat(bytes.hasRoomFor(500)).isTrue();
  }
}
