package io.balsa.raft.protocol;

import static io.balsa.raft.protocol.CoreUnderTest.B;
import static io.balsa.raft.protocol.CoreUnderTest.C;
import static io.balsa.raft.protocol.CoreUnderTest.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.log.Lineage;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how a node handles messages that contradict its own log's history (decision 85). The scenarios with {@code rollback} show
 * how such a conflict arises.
 */
final class ContradictionTest {
  @Test
  void acknowledgementBeyondTheLogNeitherCountsNorStopsTheLeader() {
    CoreUnderTest leader = CoreUnderTest.leader(1, 1);
    leader.acknowledge(B, 9);
    assertThat(leader.commitIndex()).isZero();

    leader.acknowledge(C, 2);
    assertThat(leader.acknowledge(B, 9)).containsExactly("send b Outvoted t2 by [a, c]");
  }

  @Test
  void uncommittedEntryOfATermThatIsUsedTwiceMatchesNothing() {
    CoreUnderTest node = CoreUnderTest.follower(1, 1);
    node.receive(B, new AppendRequest(2, id(1, 1), 0, List.of(Lineage.firstEntry(id(2, 2), 7)), 0));
    node.completeWrites();

    assertThat(node.receive(C, new AppendRequest(3, id(2, 2), 8, List.of(), 2)))
        .anyMatch(line -> line.endsWith("send c Contradiction t3"));
    assertThat(node.commitIndex()).isZero();
  }

  /** This type of exception makes the repair keep the node's files. */
  @Test
  void storedSnapshotThatContradictsCommittedEntriesOutvotesTheNode() {
    CoreUnderTest node = CoreUnderTest.follower(2, 1, 1, 1);
    node.receive(B, CoreUnderTest.append(2, id(3, 1), 3));
    SnapshotMeta other = new SnapshotMeta(id(3, 2), SnapshotMeta.NONE.membership());

    assertThatThrownBy(() -> node.step(new Input.SnapshotReceived(C, other)))
        .isInstanceOf(DataCorruptionException.Outvoted.class);
  }

  /** The other history was still in a term below 5 at index 9, so it lacks the committed entry 3@t7. */
  @Test
  void snapshotThatHasForgottenTheCommittedIndexContradictsByItsOldestTerm() {
    CoreUnderTest node = committedThrough(id(3, 7));

    assertThatThrownBy(() -> node.step(new Input.SnapshotReceived(C, snapshotOfTermsFrom(5))))
        .isInstanceOf(DataCorruptionException.Outvoted.class);
  }

  @Test
  void memberThatHasMissedAllRememberedTermsCatchesUpUnverified() {
    CoreUnderTest node = committedThrough(id(3, 7));
    SnapshotMeta snapshot = snapshotOfTermsFrom(8);
    assertThat(node.isBeyondComparison(snapshot)).isTrue();
    assertThat(CoreUnderTest.follower(1).isBeyondComparison(snapshot)).isFalse();

    node.step(new Input.SnapshotReceived(C, snapshot));
    assertThat(node.commitIndex()).isEqualTo(snapshot.index());
    assertThat(node.isBeyondComparison(snapshot)).isFalse();
  }

  private static CoreUnderTest committedThrough(EntryId last) {
    CoreUnderTest node = CoreUnderTest.follower(1, 1, 1);
    List<Entry> entries = List.of(Lineage.firstEntry(last, 7));
    node.receive(B, new AppendRequest(last.term(), id(2, 1), 0, entries, last.index()));
    node.receive(C, CoreUnderTest.heartbeat(1_000, 0, 0));
    node.completeWrites();
    return node;
  }

  /** Returns a snapshot with a full lineage, which begins at index 10 with this term. */
  private static SnapshotMeta snapshotOfTermsFrom(long first) {
    Lineage lineage = Lineage.EMPTY;
    for (int i = 0; i < Lineage.TERMS_MAX; i++) {
      lineage =
          lineage.with(Lineage.firstEntry(id(10L + i, first + (i == 0 ? 0 : 10 + i)), 100 + i));
    }
    Membership voters = Membership.ofVoters(List.of(CoreUnderTest.A, B, C));
    return new SnapshotMeta(
        lineage.latestStart(), new MembershipEntry(EntryId.ZERO, voters), 0, lineage.encode());
  }

  @Test
  void lineageForgetsOnlyItsOldestTerms() {
    Lineage lineage = Lineage.EMPTY;
    for (int term = 1; term <= Lineage.TERMS_MAX + 1; term++) {
      lineage = lineage.with(Lineage.firstEntry(id(10L * term, term), 100 + term));
    }

    Lineage decoded = Lineage.decode(lineage.encode());
    assertThat(decoded.nonceAt(19)).isEqualTo(Lineage.UNKNOWN);
    assertThat(decoded.nonceAt(20)).isEqualTo(102);
    assertThat(decoded.through(39).latestStart()).isEqualTo(id(30, 3));
  }

  @Test
  void logThatEndsInTheSameTermIsComparedByThisTermAlone() {
    Entry latest = Lineage.firstEntry(id(5, 2), 102);
    Lineage lineage = Lineage.EMPTY.with(Lineage.firstEntry(id(1, 1), 101)).with(latest);

    assertThat(lineage.forComparisonWith(id(9, 2))).isEqualTo(Lineage.EMPTY.with(latest));
    assertThat(lineage.forComparisonWith(id(9, 3))).isEqualTo(lineage);
  }
}
