package io.balsa.raft.protocol.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RemovalDetectorTest {
  private static final NodeId SELF = NodeId.of("n3");
  private static final MembershipEntry WITH = entry(0, 0, "n1", "n2", "n3");

  private final MembershipHistory history = new MembershipHistory(WITH, List.of());
  private final RemovalDetector detector = new RemovalDetector(SELF, history);

  @Test
  void newerMembershipWithoutThisNodeShowsRemoval() {
    assertThat(detector.isRemoved()).isFalse();
    detector.onExcluded(new EntryId(2, 10), true);
    assertThat(detector.isRemoved()).isTrue();
  }

  @Test
  void reportOfLaggingMemberIsIgnored() {
    history.append(entry(2, 10, "n1", "n2"));
    history.append(entry(3, 20, "n1", "n2", "n3"));
    detector.onExcluded(new EntryId(2, 10), false);
    assertThat(detector.isRemoved()).isFalse();
  }

  /**
   * A node counts as removed only once its removal is committed. Until then, it may be the only one that can win an election
   * (thesis §4.2.2).
   */
  @Test
  void ownUncommittedRemovalIsNotEnough() {
    history.append(entry(2, 10, "n1", "n2"));
    assertThat(detector.isRemoved()).isFalse();
    detector.onExcluded(new EntryId(2, 10), false);
    assertThat(detector.isRemoved()).isTrue();
  }

  @Test
  void removalEndsWhenLeaderListsNodeAsLearner() {
    detector.onExcluded(new EntryId(2, 10), false);
    detector.onLearner(new EntryId(2, 11));
    assertThat(detector.isRemoved()).isFalse();

    detector.onExcluded(new EntryId(2, 10), true);
    assertThat(detector.isRemoved()).isFalse();
    detector.onExcluded(new EntryId(3, 12), true);
    assertThat(detector.isRemoved()).isTrue();
  }

  @Test
  void removalEndsWhenLogContainsNewerMembershipWithThisNode() {
    detector.onExcluded(new EntryId(2, 10), false);
    history.append(entry(2, 11, "n1", "n2", "n3"));
    assertThat(detector.isRemoved()).isFalse();
  }

  @Test
  void onlyCommittedRemovalsAreReported() {
    history.append(entry(2, 10, "n1", "n2"));
    assertThat(detector.exclusionOf(SELF, 9)).isEmpty();
    assertThat(detector.exclusionOf(SELF, 10)).contains(new EntryId(2, 10));
    assertThat(detector.exclusionOf(NodeId.of("n1"), 10)).isEmpty();

    history.append(entry(2, 11, "n1", "n2", "n3"));
    assertThat(detector.exclusionOf(SELF, 10)).isEmpty();
  }

  /** Members that start with different initial memberships must not exclude each other. */
  @Test
  void initialMembershipExcludesNobody() {
    assertThat(detector.exclusionOf(NodeId.of("n4"), 0)).isEmpty();
  }

  private static MembershipEntry entry(long term, long index, String... voters) {
    return new MembershipEntry(
        new EntryId(term, index),
        Membership.ofVoters(Arrays.stream(voters).map(NodeId::of).toList()));
  }
}
