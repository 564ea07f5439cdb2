package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** One test per row of the table in {@link GroupRecovery}. */
final class GroupRecoveryTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final MembershipEntry VOTERS =
      new MembershipEntry(EntryId.ZERO, Membership.ofVoters(List.of(N1)));
  private static final MembershipEntry LATER =
      new MembershipEntry(new EntryId(3, 18), Membership.ofVoters(List.of(N1, NodeId.of("n2"))));

  /** A log with the base 10@t2 and the entries 11@t2 … 15@t2, 16@t3 … 20@t3. */
  private static final RestoredState USED =
      new RestoredState(
          7,
          new HardState(3, Optional.of(N1)),
          new SnapshotMeta(new EntryId(2, 10), VOTERS),
          List.of(new EntryId(2, 11), new EntryId(3, 16)),
          20,
          List.of(LATER));

  @Test
  void firstStartWritesInitialVoters() {
    GroupRecovery recovery = plan(RestoredState.empty(1), Optional.empty(), Optional.empty());
    PersistBatch write = recovery.write().orElseThrow();
    assertThat(write.resetTo().orElseThrow().membership().membership().voters()).contains(N1);
    assertThat(recovery.log().base()).isEqualTo(write.resetTo().orElseThrow());
    assertThat(recovery.applied()).isEqualTo(EntryId.ZERO);
  }

  @Test
  void firstStartWithoutInitialVotersWaitsToBeAdded() {
    GroupRecovery recovery =
        GroupRecovery.plan(
            GroupId.DEFAULT,
            RestoredState.empty(1),
            Optional.empty(),
            Optional.empty(),
            Membership.NONE);
    assertThat(recovery.write()).isEmpty();
    assertThat(recovery.log().isEmpty()).isTrue();
  }

  @Test
  void stateWithoutLogIsRejected() {
    assertRejected(RestoredState.empty(2), snapshot(2, 12), Optional.empty(), "log is empty");
    assertRejected(RestoredState.empty(2), Optional.empty(), state(2, 12), "log is empty");
  }

  @Test
  void gapBetweenStateAndLogIsRejected() {
    assertRejected(USED, Optional.empty(), Optional.empty(), "entries between them are missing");
    assertRejected(USED, snapshot(2, 9), Optional.empty(), "entries between them are missing");
    assertRejected(USED, snapshot(2, 8), state(2, 9), "entries between them are missing");
  }

  @Test
  void durableStateResumesAfterItsLastAppliedEntry() {
    GroupRecovery recovery = plan(USED, snapshot(2, 9), state(3, 17));
    assertThat(recovery.restore()).isEmpty();
    assertThat(recovery.write()).isEmpty();
    assertThat(recovery.applied()).isEqualTo(new EntryId(3, 17));
    assertThat(recovery.membership()).isEqualTo(VOTERS);
    assertThat(plan(USED, Optional.empty(), state(2, 10)).applied()).isEqualTo(new EntryId(2, 10));
    assertThat(plan(USED, Optional.empty(), state(3, 20)).membership()).isEqualTo(LATER);
  }

  @Test
  void newerSnapshotIsRestoredFirst() {
    for (Optional<EntryId> durable : List.of(Optional.<EntryId>empty(), state(2, 12))) {
      GroupRecovery recovery = plan(USED, snapshot(2, 14), durable);
      assertThat(recovery.restore()).isEqualTo(snapshot(2, 14));
      assertThat(recovery.write()).isEmpty();
      assertThat(recovery.applied()).isEqualTo(new EntryId(2, 14));
    }
  }

  @Test
  void snapshotBeyondTheLogReplacesIt() {
    for (Optional<SnapshotMeta> stored : List.of(snapshot(4, 30), snapshot(4, 17))) {
      GroupRecovery recovery = plan(USED, stored, state(2, 12));
      assertThat(recovery.restore()).isEqualTo(stored);
      assertThat(recovery.log().base()).isEqualTo(stored.orElseThrow());
      assertThat(recovery.log().lastIndex()).isEqualTo(stored.orElseThrow().index());
      PersistBatch write = recovery.write().orElseThrow();
      assertThat(write.resetTo()).isEqualTo(stored);
      // The snapshot's last entry has a newer term than this node has seen.
      assertThat(write.hardState()).contains(new HardState(4, Optional.empty()));
    }
  }

  @Test
  void interruptedLogResetIsCompletedAfterRestore() {
    GroupRecovery recovery = plan(USED, snapshot(3, 30), state(3, 30));
    assertThat(recovery.restore()).isEmpty();
    assertThat(recovery.applied()).isEqualTo(new EntryId(3, 30));
    assertThat(recovery.log().base().last()).isEqualTo(new EntryId(3, 30));
    assertThat(recovery.log().hardState()).isEqualTo(USED.hardState());
  }

  @Test
  void stateAheadOfTheLogIsRejected() {
    assertRejected(USED, Optional.empty(), state(3, 21), "the log doesn't contain this entry");
    assertRejected(USED, Optional.empty(), state(4, 19), "the log doesn't contain this entry");
    assertRejected(USED, Optional.empty(), state(1, 10), "the log doesn't contain this entry");
  }

  private static GroupRecovery plan(
      RestoredState restored, Optional<SnapshotMeta> stored, Optional<EntryId> durable) {
    return GroupRecovery.plan(
        GroupId.DEFAULT, restored, stored, durable, Membership.ofVoters(List.of(N1)));
  }

  private static void assertRejected(
      RestoredState restored,
      Optional<SnapshotMeta> stored,
      Optional<EntryId> durable,
      String why) {
    assertThatThrownBy(() -> plan(restored, stored, durable))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(why);
  }

  private static Optional<SnapshotMeta> snapshot(long term, long index) {
    return Optional.of(new SnapshotMeta(new EntryId(term, index), VOTERS));
  }

  private static Optional<EntryId> state(long term, long index) {
    return Optional.of(new EntryId(term, index));
  }
}
