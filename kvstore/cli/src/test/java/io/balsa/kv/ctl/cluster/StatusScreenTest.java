package io.balsa.kv.ctl.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.Activity;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.ElectionResult;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

final class StatusScreenTest {

  @Test
  void showsLeaderLagFailureAndAlarm() {
    ClusterStatusResponse status =
        ClusterStatusResponse.newBuilder()
            .setLeader(1)
            .addMembers(
                MemberStatus.newBuilder()
                    .setMember(Member.newBuilder().setID(1).setName("n1"))
                    .setBehind(0)
                    .setDetails(
                        MemberDetails.newBuilder()
                            .setRole(MemberDetails.Role.LEADER)
                            .setRevision(81234)
                            .setDbSize(123_456_789)
                            .setDbSizeQuota(2147483648L)
                            .setWatches(4)
                            .setLeases(17)
                            .setStartedUnixMs(3_600_000)
                            .setReads(
                                Activity.newBuilder()
                                    .addPerSecond(9)
                                    .addPerSecond(1499.6f)
                                    .setP99Ms(0.42f))
                            .setWrites(Activity.newBuilder().addPerSecond(0))
                            .setLogFlushes(Activity.newBuilder().addPerSecond(3).setP99Ms(12.6f))))
            .addMembers(
                MemberStatus.newBuilder()
                    .setMember(Member.newBuilder().setID(2).setName("n2"))
                    .setBehind(45)
                    .setError("Connection refused"))
            .addMembers(
                MemberStatus.newBuilder()
                    .setMember(Member.newBuilder().setID(3).setName("n3"))
                    .setError("no answer within a second"))
            .addAlarms(AlarmMember.newBuilder().setMemberID(1).setAlarm(AlarmType.NOSPACE))
            .addElections(ElectionResult.newBuilder().setTerm(5).setLeader(1).setUnixMs(3_661_000))
            .build();
    assertThat(StatusScreen.of(status, 10_805_000, ZoneOffset.UTC))
        .isEqualTo(
            """
            03:00:05  1 of 3 members up, leader n1, 17 leases

            MEMBER  ROLE    LAG  REVISION  SIZE    QUOTA   READS/S  TIME    WRITES/S  TIME  FSYNC  WATCHES  UP
            n1      leader  0    81234     124 MB  2.1 GB  1500     0.4 ms  0         -     13 ms  4        2h 0m
            n2      down    45
            n3      down    -

            n2 doesn't answer: Connection refused

            n3 doesn't answer: no answer within a second

            ALARM NOSPACE on n1

            01:01:01  n1 was elected in term 5
            """);
  }
}
