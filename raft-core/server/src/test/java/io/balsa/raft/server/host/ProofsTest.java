package io.balsa.raft.server.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.server.host.Proofs.Proof;
import io.balsa.raft.server.metadata.GroupTags;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupTag;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A log is written with a letter for each entry, which is its leader's nonce. An exclamation mark is the entry of a recovery. */
final class ProofsTest {
  private static final NodeId SELF = NodeId.of("n3");
  private static final NodeId N1 = NodeId.of("n1");
  private static final GroupRecord GROUP =
      GroupRecord.newBuilder().setSettled(2).addPlaces("n1").build();

  private static History history(String log) {
    Lineage lineage = Lineage.EMPTY;
    long term = 0;
    for (int i = 0; i < log.length(); i++) {
      if (log.charAt(i) == '!') {
        term += EntryId.TERMS_PER_EPOCH;
      } else if (i == 0 || log.charAt(i) != log.charAt(i - 1)) {
        lineage = lineage.with(Lineage.firstEntry(new EntryId(++term, i + 1), log.charAt(i)));
      }
    }
    return new History(lineage, log.length());
  }

  private static StoredLog stored(String log, int committed) {
    History whole = history(log);
    return new StoredLog(
        whole,
        whole.through(committed),
        new MembershipEntry(EntryId.ZERO, Membership.ofVoters(List.of(SELF))));
  }

  @ParameterizedTest
  @CsvSource({
    "aaabb,  aaabb, 5, WHOLE_LOG",
    "aaabb,  aa,    1, WHOLE_LOG",
    "aaabb,  '',    0, WHOLE_LOG",
    "aaabb,  aaaa,  3, COMMITTED_ENTRIES",
    "aaabb,  aaaa,  4, NONE",
    "aaabb,  aaacc, 4, NONE",
    "aaa,    aaaa,  4, NONE",
    "aaa!bb, aaa,   3, WHOLE_LOG",
    "aaa!bb, aaaa,  4, NONE",
    "aa!bbb, aa!b,  4, WHOLE_LOG"
  })
  void movedReplica(String leader, String own, int committed, Proof expected) {
    GroupRecord group = Proofs.withLeadersLog(GROUP, history(leader));

    assertThat(Proofs.ofLiveGroup(group, stored(own, committed), SELF)).isEqualTo(expected);
  }

  @Test
  void entriesAfterTheRemovalNeedNoProof() {
    GroupRecord group = Proofs.withLeadersLog(GROUP, history("aaa"));
    Membership others =
        Membership.ofVoters(List.of(NodeId.of("n1")))
            .withData(GroupTags.data(GroupTag.newBuilder().setGeneration(2).build()));
    History own = history("aaaaa");
    StoredLog log = new StoredLog(own, own, new MembershipEntry(new EntryId(1, 3), others));

    assertThat(Proofs.ofLiveGroup(group, log, SELF)).isEqualTo(Proof.WHOLE_LOG);
  }

  @Test
  void logFromBeforeAMoveByAnEarlierReleaseProvesNothing() {
    GroupRecord moved =
        Proofs.withLeadersLog(GROUP, history("aaa")).toBuilder().setSettled(3).build();

    assertThat(Proofs.isRecorded(moved)).isFalse();
    assertThat(Proofs.ofLiveGroup(moved, stored("aa", 2), SELF)).isEqualTo(Proof.NONE);
    assertThat(Proofs.isRecorded(Proofs.withLeadersLog(moved, history("aaab")))).isTrue();
  }

  @Test
  void leaderReportsAgainOnlyIfItLacksTheRecordedLog() {
    GroupRecord group = Proofs.withLeadersLog(GROUP, history("aaa"));

    assertThat(Proofs.withLeadersLog(group, history("aaaab"))).isEqualTo(group);
    GroupRecord rolledBack = Proofs.withLeadersLog(group, history("aabbb"));
    assertThat(Proofs.ofLiveGroup(rolledBack, stored("aaa", 3), SELF)).isEqualTo(Proof.NONE);
  }

  @ParameterizedTest
  @CsvSource({
    "aaab,       aa,    2, WHOLE_LOG",
    "aa aaab a,  aaabb, 5, WHOLE_LOG",
    "aaab,       aaaa,  3, COMMITTED_ENTRIES",
    "aaab,       aaaaa, 5, NONE",
    "aaaaa aaab, aaaaa, 5, NONE",
    "'',         aa,    2, NONE",
    "'',         '',    0, WHOLE_LOG"
  })
  void replicaOfAPurgedGroup(String stopped, String own, int committed, Proof expected) {
    GroupRecord group = GROUP;
    for (String log : stopped.split(" ", -1)) {
      group = Proofs.withStoppedReplica(group, history(log), N1);
    }

    assertThat(Proofs.ofPurgedGroup(group, stored(own, committed), SELF)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "n3,             n3,       2, false, WHOLE_LOG",
    "n3,             n3,       3, false, NONE",
    "n3,             n3,       2, true,  NONE",
    "n1,             n3,       2, false, NONE",
    "n1 n2 n3,       n3,       2, false, NONE",
    "n1 n2 n3,       n1,       2, false, WHOLE_LOG",
    "n1 n2 n3 n4 n5, n1 n3,    2, false, NONE",
    "n1 n2 n3 n4 n5, n1 n2 n3, 2, false, WHOLE_LOG"
  })
  void purgeNeedsTheReportsOfAMajorityAndAnAdministratorsDeletion(
      String places, String reporters, long generation, boolean isDisplaced, Proof expected) {
    GroupRecord group =
        GroupRecord.newBuilder()
            .setSettled(2)
            .setGeneration(generation)
            .setDisplaced(isDisplaced)
            .addAllPlaces(List.of(places.split(" ", -1)))
            .build();
    for (String host : reporters.split(" ", -1)) {
      group = Proofs.withStoppedReplica(group, history("aaa"), NodeId.of(host));
    }

    assertThat(Proofs.ofPurgedGroup(group, stored("aaa", 3), SELF)).isEqualTo(expected);
  }

  @Test
  void replicaThatHasMissedTooManyElectionsHasNoProofAndHoldsUpNoOther() {
    String longer = "aa" + "bc".repeat(Lineage.TERMS_MAX);
    GroupRecord group = Proofs.withLeadersLog(GROUP, history(longer));
    group = Proofs.withStoppedReplica(group, history(longer), N1);
    group = Proofs.withStoppedReplica(group, history("aa"), SELF);

    assertThat(Proofs.ofLiveGroup(group, stored("aa", 2), SELF)).isEqualTo(Proof.NONE);
    assertThat(Proofs.ofPurgedGroup(group, stored("aa", 2), SELF)).isEqualTo(Proof.NONE);
    assertThat(Proofs.ofPurgedGroup(group, stored(longer, longer.length()), SELF))
        .isEqualTo(Proof.WHOLE_LOG);
  }
}
