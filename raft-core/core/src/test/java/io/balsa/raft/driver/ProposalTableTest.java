package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.protocol.ProposalDecision;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ProposalTableTest {
  private static final long FIRST_ID = 1L << 40;
  private static final long TIMEOUT = 1000;

  private final ProposalTable<String> table = new ProposalTable<>(FIRST_ID, TIMEOUT, 0);

  private long nextId = FIRST_ID;

  /** The outcomes reported for each proposal id. More than one is a bug. */
  private final Map<Long, List<String>> outcomes = new TreeMap<>();

  @Test
  void idsAreConsecutive() {
    assertThat(register(0)).isEqualTo(FIRST_ID);
    assertThat(register(0)).isEqualTo(FIRST_ID + 1);
  }

  @Test
  void proposalOutlivesItsTimeoutOnlyWhileItsCommandProgresses() {
    long applying = register(0);
    long queued = register(0);
    accept(applying, 2, new EntryId(3, 1));

    for (int periods = 1; periods <= 3; periods++) {
      table.onApplying(1);
      table.expire(periods * TIMEOUT);
    }

    assertOutcome(queued, "unknown");
    assertThat(outcomes.getOrDefault(applying, List.of())).isEmpty();
    table.expire(4 * TIMEOUT);
    assertOutcome(applying, "unknown");
  }

  @Test
  void resultsOfOtherNodesCannotExhaustTheHeap() {
    RecentResults<byte[]> recent = new RecentResults<>();
    int resultBytes = (int) (Runtime.getRuntime().maxMemory() / 64);

    for (long index = 1; index <= 70; index++) {
      recent.add(
          new RecentResults.Applied<>(new EntryId(1, index), true, new byte[resultBytes], null));
    }

    assertThat(recent.get(1)).isNull();
  }

  @Test
  void resultIsMatchedByTermAndIndex() {
    long first = register(0);
    register(0);
    accept(first, 2, new EntryId(3, 1));
    apply(new EntryId(3, 1), new EntryId(3, 2));
    assertOutcome(first, "committed 1@t3 result-1@t3");
    assertOutcome(first + 1, "committed 2@t3 result-2@t3");
  }

  @Test
  void otherEntryAtItsIndexRejectsProposal() {
    long id = register(0);
    accept(id, 1, new EntryId(3, 1));
    apply(new EntryId(4, 1));
    assertOutcome(id, "rejected SUPERSEDED");
  }

  @Test
  void entryOfLaterTermRejectsProposalsAtHigherIndexes() {
    long older = register(0);
    long late = register(0);
    long newer = register(0);
    accept(older, 1, new EntryId(3, 2));
    accept(newer, 1, new EntryId(4, 2));
    apply(new EntryId(4, 1));
    accept(late, 1, new EntryId(3, 3));
    assertOutcome(older, "rejected SUPERSEDED");
    assertOutcome(late, "rejected SUPERSEDED");

    apply(new EntryId(4, 2));
    assertOutcome(newer, "committed 2@t4 result-2@t4");
  }

  @Test
  void onlyAppliedProposalOfTwoAtOneIndexIsCommitted() {
    long older = register(0);
    long newer = register(0);
    accept(older, 1, new EntryId(3, 1));
    accept(newer, 1, new EntryId(5, 1));
    apply(new EntryId(5, 1));
    assertOutcome(older, "rejected SUPERSEDED");
    assertOutcome(newer, "committed 1@t5 result-1@t5");
  }

  @Test
  void resultAppliedBeforeAcceptanceIsReported() {
    long id = register(0);
    apply(new EntryId(3, 1), new EntryId(3, 2));
    accept(id, 1, new EntryId(3, 2));
    assertOutcome(id, "committed 2@t3 result-2@t3");
  }

  @Test
  void lateAcceptanceOfReplacedEntryIsRejection() {
    long id = register(0);
    apply(new EntryId(4, 1));
    accept(id, 1, new EntryId(3, 1));
    assertOutcome(id, "rejected SUPERSEDED");
  }

  @Test
  void evictedResultIsUnknown() {
    long id = register(0);
    for (int index = 1; index <= RecentResults.SLOTS + 1; index++) {
      apply(new EntryId(3, index));
    }
    accept(id, 1, new EntryId(3, 1));
    assertOutcome(id, "unknown");
  }

  @Test
  void resultsAreKeptOnlyWhileProposalsAreUndecided() {
    long id = register(0);
    apply(new EntryId(3, 1));
    table.onDecision(new ProposalDecision.Unknown(id, 1)); // no proposal is undecided after this
    long later = register(0);
    accept(later, 1, new EntryId(3, 1));
    assertOutcome(later, "unknown");
  }

  /** Results must be released while other proposals are undecided, because under a steady load some proposal always is. */
  @Test
  void resultsOlderThanAllOpenProposalsAreReleased() {
    long first = register(0);
    apply(new EntryId(3, 1));
    long second = register(0);
    long third = register(0);
    apply(new EntryId(3, 2));
    accept(first, 1, new EntryId(3, 1));
    table.expire(0);
    accept(second, 1, new EntryId(3, 2));
    accept(
        third, 1, new EntryId(3, 1)); // No leader would say so; it shows that the result is gone.
    assertOutcome(second, "committed 2@t3 result-2@t3");
    assertOutcome(third, "unknown");
  }

  @Test
  void decisionsWithoutEntryCompleteImmediately() {
    long first = register(0);
    register(0);
    table.onDecision(
        new ProposalDecision.Rejected(
            first, 1, RejectReason.NO_LEADER, Optional.of(NodeId.of("n2"))));
    table.onDecision(new ProposalDecision.Unknown(first + 1, 1));
    assertOutcome(first, "rejected NO_LEADER");
    assertOutcome(first + 1, "unknown");
  }

  @Test
  void proposalTimesOutAsUnknownAndIsReportedOnce() {
    long undecided = register(0);
    long accepted = register(0);
    long inTime = register(1);
    accept(accepted, 2, new EntryId(3, 1));
    table.expire(TIMEOUT - 1);
    assertThat(outcomes).isEmpty();
    assertThat(table.nextDeadline()).isEqualTo(TIMEOUT);
    table.expire(TIMEOUT);
    assertOutcome(undecided, "unknown");
    assertOutcome(accepted, "unknown");
    accept(undecided, 1, new EntryId(3, 3));
    apply(new EntryId(3, 1), new EntryId(3, 2), new EntryId(3, 3));
    assertOutcome(undecided, "unknown");
    assertOutcome(accepted, "unknown");
    assertOutcome(inTime, "committed 2@t3 result-2@t3");
    table.expire(TIMEOUT);
    assertThat(table.nextDeadline()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void oneOfTwoProposalsAtOneIndexCanTimeOut() {
    long older = register(0);
    long newer = register(5);
    accept(older, 1, new EntryId(3, 1));
    accept(newer, 1, new EntryId(5, 1));
    table.expire(TIMEOUT);
    apply(new EntryId(5, 1));
    assertOutcome(older, "unknown");
    assertOutcome(newer, "committed 1@t5 result-1@t5");
  }

  @Test
  void snapshotOverItsEntryLeavesOutcomeUnknown() {
    long covered = register(0);
    long after = register(0);
    long late = register(0);
    accept(covered, 1, new EntryId(3, 5));
    accept(after, 1, new EntryId(3, 11));
    table.onSnapshotInstalled(10);
    assertOutcome(covered, "unknown");
    accept(late, 1, new EntryId(3, 7));
    assertOutcome(late, "unknown");
    apply(new EntryId(3, 11));
    assertOutcome(after, "committed 11@t3 result-11@t3");
  }

  @Test
  void onlyCommandsHaveResults() {
    long id = register(0);
    accept(id, 1, new EntryId(3, 3));
    table.onApplied(
        List.of(
            Entry.noop(new EntryId(3, 1)),
            Entry.membership(new EntryId(3, 2), Membership.ofVoters(List.of(NodeId.of("n1")))),
            Entry.command(new EntryId(3, 3), Bytes.utf8("x"))),
        results("the only result"));
    assertOutcome(id, "committed 3@t3 the only result");
  }

  @Test
  void refusalIsReportedToItsProposerOnly() {
    long refused = register(0);
    long late = register(0);
    accept(refused, 1, new EntryId(3, 1));
    CommandResults<String> results = new CommandResults<>(3, () -> {}, () -> {});
    results.refuse("no");
    results.refuse("never");
    results.add("yes");
    table.onApplied(
        List.of(
            Entry.command(new EntryId(3, 1), Bytes.EMPTY),
            Entry.command(new EntryId(3, 2), Bytes.EMPTY),
            Entry.command(new EntryId(3, 3), Bytes.EMPTY)),
        results);
    accept(late, 1, new EntryId(3, 2));
    assertOutcome(refused, "refused no");
    assertOutcome(late, "refused never");
  }

  @Test
  void stopCompletesPendingAndLaterProposals() {
    long undecided = register(0);
    long accepted = register(0);
    accept(accepted, 1, new EntryId(3, 1));
    table.stop(new NodeStoppedException("closed"));
    assertOutcome(undecided, "stopped");
    assertOutcome(accepted, "stopped");
    assertThat(register(0)).isEqualTo(-1);
    assertOutcome(accepted + 1, "stopped");
    apply(new EntryId(3, 1));
    assertOutcome(accepted, "stopped");
  }

  private long register(long now) {
    long id = nextId++;
    return table.register(new Recorder(id), now);
  }

  private void accept(long firstId, int count, EntryId first) {
    table.onDecision(new ProposalDecision.Accepted(firstId, count, first));
  }

  private void apply(EntryId... ids) {
    List<Entry> entries = new ArrayList<>();
    CommandResults<String> results = new CommandResults<>(ids.length, () -> {}, () -> {});
    for (EntryId id : ids) {
      entries.add(Entry.command(id, Bytes.utf8("x")));
      results.add("result-" + id);
    }
    table.onApplied(entries, results);
  }

  private static CommandResults<String> results(String only) {
    CommandResults<String> results = new CommandResults<>(1, () -> {}, () -> {});
    results.add(only);
    return results;
  }

  private void assertOutcome(long id, String outcome) {
    assertThat(outcomes.get(id)).containsExactly(outcome);
  }

  private final class Recorder implements ProposalListener<String> {
    private final long id;

    Recorder(long id) {
      this.id = id;
    }

    private void add(String outcome) {
      outcomes.computeIfAbsent(id, i -> new ArrayList<>()).add(outcome);
    }

    @Override
    public void onCommitted(EntryId entry, String result) {
      add("committed " + entry + " " + result);
    }

    @Override
    public void onRefused(String reason) {
      add("refused " + reason);
    }

    @Override
    public void onRejected(RejectReason reason, Optional<NodeId> leader) {
      add("rejected " + reason);
    }

    @Override
    public void onUnknown() {
      add("unknown");
    }

    @Override
    public void onStopped(NodeStoppedException reason) {
      add("stopped");
    }
  }
}
