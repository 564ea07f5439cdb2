package io.balsa.kv.ctl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.admin.Activity;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.ElectionResult;
import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.Link;
import io.balsa.kv.proto.admin.LoadReport;
import io.balsa.kv.proto.admin.LoadSource;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.proto.admin.Severity;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

final class StatusScreenTest {

  private static ClusterStatusResponse status() {
    return ClusterStatusResponse.newBuilder()
        .setLeader(1)
        .addMembers(
            MemberStatus.newBuilder()
                .setMember(Member.newBuilder().setID(1).setName("n1"))
                .setBehind(0)
                .setDetails(
                    MemberDetails.newBuilder()
                        .setRole(MemberDetails.Role.LEADER)
                        .setRevision(81234)
                        .setPriority(7)
                        .setPinned(true)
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
        .setHealth(report())
        .setLoad(
            LoadReport.newBuilder()
                .addClients(
                    LoadSource.newBuilder()
                        .setName("app\033[2J")
                        .setWritesPerSecond(900)
                        .setWrittenBytesPerSecond(2e6f))
                .addPrefixes(LoadSource.newBuilder().setName("/jobs/").setReadsPerSecond(0.3f)))
        .addElections(ElectionResult.newBuilder().setTerm(5).setLeader(1).setUnixMs(3_661_000))
        .build();
  }

  @Test
  void showsReportMembersLinksAndLoad() {
    assertThat(StatusScreen.of(status(), 10_805_000, ZoneOffset.UTC))
        .isEqualTo(
            """
            03:00:05  WARNING: n1 leads

            WARNING: n2 is down [member-down]
            Run 'balsactl doctor' for the next steps.
            Unknown: the disk of n2

            MEMBER  ROLE     PRIO  LAG  REVISION  SIZE     QUOTA     READS/S  TIME    WRITES/S  TIME  FSYNC  WATCHES  UP
            n1      leader   7     0    81234     118 MiB  2048 MiB  1500     0.4 ms  0         -     13 ms  4        2h 0m
            n2      unknown  -     45
            n3      unknown  -     -
            n1 is pinned: it was made leader by hand, so priorities and distances don't apply.

            LINKS    to n1    to n2    to n3
            from n1  -        DOWN     SLOW 250 ms
            from n2  unknown  -        unknown
            from n3  unknown  unknown  -

            CLIENT      READS/S  WRITES/S  READ       WRITTEN     REJECTED/S
            app\\x1b[2J  0        900       0 bytes/s  1953 KiB/s  0

            PREFIX  READS/S  WRITES/S  READ       WRITTEN    REJECTED/S
            /jobs/  0.3      0         0 bytes/s  0 bytes/s  0

            Leases: 17
            01:01:01  n1 was elected in term 5
            """);
  }

  private static HealthReport.Builder report() {
    return HealthReport.newBuilder()
        .setSeverity(Severity.WARNING)
        .setSummary("n1 leads")
        .addFindings(
            Finding.newBuilder()
                .setSeverity(Severity.WARNING)
                .setCause("member-down")
                .setSummary("n2 is down"))
        .addUnknown("the disk of n2")
        .addLinks(Link.newBuilder().setFrom(1).setTo(2).setState(Link.State.DOWN))
        .addLinks(
            Link.newBuilder().setFrom(1).setTo(3).setState(Link.State.SLOW).setRoundTripMs(250));
  }
}
