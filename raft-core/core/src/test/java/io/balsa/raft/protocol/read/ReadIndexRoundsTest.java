package io.balsa.raft.protocol.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.quorum.JointQuorum;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReadIndexRoundsTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N3 = NodeId.of("n3");
  private static final JointQuorum THREE =
      new JointQuorum(Membership.ofVoters(List.of(SELF, N2, N3)));

  private final ReadIndexRounds rounds = new ReadIndexRounds();

  private void read(long readId) {
    rounds.add(new ReadIndexRounds.PendingRead(Optional.empty(), readId));
  }

  private List<Long> confirmed(JointQuorum quorum) {
    return rounds.takeConfirmed(SELF, quorum).stream()
        .flatMap(round -> round.reads().stream())
        .map(ReadIndexRounds.PendingRead::readId)
        .toList();
  }

  @Test
  void quorumOfResponsesConfirmsRound() {
    read(1);
    read(2);
    assertThat(rounds.closeRound(7)).isTrue();
    assertThat(confirmed(THREE)).isEmpty();
    rounds.onResponse(N2, rounds.sequence());
    assertThat(confirmed(THREE)).containsExactly(1L, 2L);
    assertThat(rounds.isEmpty()).isTrue();
  }

  /** Traps R1 and R2: a response to a heartbeat sent before a read arrived does not confirm that read. */
  @Test
  void readAddedAfterRoundStartedNeedsNextRound() {
    read(1);
    rounds.closeRound(7);
    long firstRound = rounds.sequence();
    read(2);
    rounds.onResponse(N2, firstRound);
    assertThat(confirmed(THREE)).containsExactly(1L);
    rounds.closeRound(8);
    rounds.onResponse(N3, firstRound);
    assertThat(confirmed(THREE)).as("a late response to the first round").isEmpty();
    rounds.onResponse(N3, rounds.sequence());
    assertThat(confirmed(THREE)).containsExactly(2L);
  }

  /** Two responses of one voter must not count as two members of the quorum (trap R5). */
  @Test
  void duplicateResponseCountsOnce() {
    JointQuorum five =
        new JointQuorum(
            Membership.ofVoters(List.of(SELF, N2, N3, NodeId.of("n4"), NodeId.of("n5"))));
    read(1);
    rounds.closeRound(7);
    rounds.onResponse(N2, rounds.sequence());
    rounds.onResponse(N2, rounds.sequence());
    assertThat(confirmed(five)).isEmpty();
  }

  /** A learner's response doesn't count towards the quorum of a read (trap R4). */
  @Test
  void onlyVotersConfirm() {
    read(1);
    rounds.closeRound(7);
    rounds.onResponse(NodeId.of("learner"), rounds.sequence());
    assertThat(confirmed(THREE)).isEmpty();
  }

  @Test
  void responseToLaterRoundConfirmsEarlierRounds() {
    read(1);
    rounds.closeRound(7);
    read(2);
    rounds.closeRound(8);
    rounds.onResponse(N2, rounds.sequence());
    assertThat(confirmed(THREE)).containsExactly(1L, 2L);
  }

  @Test
  void readsWaitWhileMaximumOfRoundsIsOpen() {
    read(1);
    assertThat(rounds.closeRound(7)).isTrue();
    read(2);
    assertThat(rounds.closeRound(7)).isTrue();
    read(3);
    assertThat(rounds.closeRound(7)).isFalse();
    assertThat(rounds.takeAll()).hasSize(3);
  }
}
