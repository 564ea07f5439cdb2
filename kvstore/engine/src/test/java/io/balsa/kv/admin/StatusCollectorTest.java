package io.balsa.kv.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import org.junit.jupiter.api.Test;

final class StatusCollectorTest {
  private static final MemberDetails LEADER =
      MemberDetails.newBuilder()
          .setCommitIndex(62)
          .putMatchIndex(2, 50)
          .putMatchIndex(3, 0)
          .build();

  @Test
  void memberThatAnswersReportsWhatItHasApplied() {
    MemberDetails details = MemberDetails.newBuilder().setAppliedIndex(60).build();
    assertThat(StatusCollector.entriesBehind(member(3).setDetails(details), LEADER)).hasValue(2);
  }

  @Test
  void leaderKnowsWhatSilentMemberHasStored() {
    assertThat(StatusCollector.entriesBehind(member(2), LEADER)).hasValue(12);
  }

  @Test
  void lagIsUnknownIfMemberHasNotAnsweredNewLeader() {
    assertThat(StatusCollector.entriesBehind(member(3), LEADER)).isEmpty();
    assertThat(StatusCollector.entriesBehind(member(4), LEADER)).isEmpty();
  }

  private static MemberStatus.Builder member(long id) {
    return MemberStatus.newBuilder().setMember(Member.newBuilder().setID(id));
  }
}
