package io.balsa.kv.server;

import static io.balsa.kv.server.MemberClient.ZERO;
import static io.balsa.kv.server.MemberClient.assertFails;
import static io.balsa.kv.server.MemberClient.putRequest;
import static io.balsa.kv.server.MemberClient.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmRequest.AlarmAction;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.DowngradeRequest.DowngradeAction;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.StatusRuntimeException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Maintenance service: alarms, quota, downgrades and hashes. */
@Timeout(180)
@Tag("slow")
final class MaintenanceTest {
  @TempDir private Path dir;

  @Test
  void alarmBlocksWritesOnEveryMemberUntilDisarmed() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3);
        MemberClient first = new MemberClient(cluster, 0)) {
      first.put("a", "1");
      long id = status(first).getHeader().getMemberId();
      alarm(first, AlarmAction.ACTIVATE, id, AlarmType.NOSPACE);
      for (int i = 0; i < 3; i++) {
        try (MemberClient member = new MemberClient(cluster, i)) {
          assertThat(alarm(member, AlarmAction.GET, 0, AlarmType.NONE))
              .containsExactly(
                  AlarmMember.newBuilder().setMemberID(id).setAlarm(AlarmType.NOSPACE).build());
          assertThat(alarm(member, AlarmAction.GET, 0, AlarmType.CORRUPT)).isEmpty();
          assertThat(status(member).getErrorsList())
              .containsExactly("memberID:" + Long.toUnsignedString(id) + " alarm:NOSPACE");
          long last = cluster.member(i).server().node().status().lastIndex();
          assertFails(KvError.NO_SPACE, () -> member.put("a", "2"));
          assertFails(
              KvError.NO_SPACE,
              () -> member.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()));
          assertThat(cluster.member(i).server().node().status().lastIndex())
              .as("last log index after the rejected requests")
              .isEqualTo(last);
          assertThat(member.get("a")).isEqualTo("1");
          assertThat(health(cluster.member(i).clientPort()))
              .isEqualTo("{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}");
        }
      }
      cluster.member(2).stop();
      cluster.member(2).start();
      try (MemberClient last = new MemberClient(cluster, 2)) {
        assertFails(KvError.NO_SPACE, () -> last.put("a", "2"));
        assertThat(alarm(last, AlarmAction.DEACTIVATE, id, AlarmType.NOSPACE)).hasSize(1);
        last.put("a", "2");
        assertThat(status(last).getErrorsList()).isEmpty();
      }
    }
  }

  private static String health(int port) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/health")).build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
  }

  @Test
  void corruptAlarmAllowsOnlyReadsAndMaintenance() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      final long now = member.put("a", "1");
      alarm(member, AlarmAction.ACTIVATE, 0, AlarmType.CORRUPT);
      assertFails(KvError.CORRUPT_CLUSTER, () -> member.put("a", "2"));
      assertFails(KvError.CORRUPT_CLUSTER, () -> deleteAll(member));
      assertFails(KvError.CORRUPT_CLUSTER, () -> compact(member, now));
      assertThat(member.get("a")).isEqualTo("1");
      assertThat(status(member).getErrorsList()).containsExactly("alarm:CORRUPT");
      assertThat(member.maintenance().hashKV(HashKVRequest.getDefaultInstance()).getHashRevision())
          .isEqualTo(now);
      alarm(member, AlarmAction.DEACTIVATE, 0, AlarmType.CORRUPT);
      member.put("a", "2");
    }
  }

  @Test
  void fullStoreRecoversAfterDeleteAndCompaction() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3, "--quota-backend-bytes=4000000");
        MemberClient member = new MemberClient(cluster, 1)) {
      fill(member);
      assertThat(alarm(member, AlarmAction.GET, 0, AlarmType.NOSPACE)).isNotEmpty();
      assertThat(status(member).getDbSizeQuota()).isEqualTo(4_000_000);
      deleteAll(member);
      compact(member, member.kv().range(rangeRequest("a")).getHeader().getRevision());
      await(() -> alarm(member, AlarmAction.GET, 0, AlarmType.NOSPACE).isEmpty());
      member.put("again", "1");
      assertThat(status(member).getDbSizeInUse()).isLessThan(400_000);
      await(() -> status(member).getDbSize() < 1_400_000);
    }
  }

  @Test
  void manualDisarmKeepsAlarmAfterDefragmentation() throws Exception {
    try (Cluster cluster =
            TestClusters.start(
                dir, 1, "--quota-backend-bytes=4000000", "--balsa-manual-nospace-disarm");
        MemberClient member = new MemberClient(cluster, 0)) {
      fill(member);
      deleteAll(member);
      compact(member, member.kv().range(rangeRequest("a")).getHeader().getRevision());
      assertThat(member.maintenance().defragment(DefragmentRequest.getDefaultInstance()))
          .isNotNull();
      assertThat(status(member).getDbSize()).isLessThan(400_000);
      assertFails(KvError.NO_SPACE, () -> member.put("a", "1"));
      for (AlarmMember active : alarm(member, AlarmAction.GET, 0, AlarmType.NONE)) {
        alarm(member, AlarmAction.DEACTIVATE, active.getMemberID(), active.getAlarm());
      }
      member.put("again", "1");
    }
  }

  @Test
  void downgradeIsRefusedBecauseItWouldHaveNoEffect() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      for (String odd : List.of("", "3", "v3.5", "3.x", "3.5.0.0")) {
        assertFails(
            KvError.WRONG_DOWNGRADE_VERSION_FORMAT,
            () -> downgrade(member, DowngradeAction.VALIDATE, odd));
      }
      // Like etcd 3.7.4 in its TestCurlV3MaintenanceDowngrade.
      for (String target : List.of("3.0", "3.7", "3.60")) {
        assertFails(
            KvError.INVALID_DOWNGRADE_VERSION,
            () -> downgrade(member, DowngradeAction.VALIDATE, target));
      }
      for (DowngradeAction action : List.of(DowngradeAction.VALIDATE, DowngradeAction.ENABLE)) {
        assertThatThrownBy(() -> downgrade(member, action, "3.6"))
            .hasMessageContainingAll("FAILED_PRECONDITION", "upgrade finalize");
      }
      assertThat(status(member).getDowngradeInfo().getEnabled()).isFalse();
      assertThat(downgrade(member, DowngradeAction.CANCEL, "")).isEqualTo("3.7");
    }
  }

  @Test
  void hashChangesWithEveryWrite() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 1);
        MemberClient member = new MemberClient(cluster, 0)) {
      member.put("a", "1");
      int before = member.maintenance().hash(HashRequest.getDefaultInstance()).getHash();
      assertThat(member.maintenance().hash(HashRequest.getDefaultInstance()).getHash())
          .isEqualTo(before);
      member.put("a", "1");
      assertThat(member.maintenance().hash(HashRequest.getDefaultInstance()).getHash())
          .isNotEqualTo(before);
    }
  }

  /** Puts data until the quota is exceeded and the NOSPACE alarm is active. */
  private static void fill(MemberClient member) {
    Random random = new Random(3);
    StatusRuntimeException refusal = null;
    long storedBytes = 0;
    for (int i = 0; refusal == null; i++) {
      byte[] value = new byte[50_000];
      random.nextBytes(value);
      PutRequest put =
          putRequest("fill/" + i, "").toBuilder().setValue(ByteString.copyFrom(value)).build();
      try {
        assertThat(member.kv().put(put).getHeader().getRevision()).isGreaterThan(1);
        storedBytes += value.length;
      } catch (StatusRuntimeException e) {
        refusal = e;
      }
    }
    assertThat(refusal.getStatus().getDescription()).isEqualTo(KvError.NO_SPACE.text());
    assertThat(storedBytes).as("too much for the alarm to be disarmed").isGreaterThan(3_600_000);
    await(() -> !alarm(member, AlarmAction.GET, 0, AlarmType.NOSPACE).isEmpty());
  }

  private static void deleteAll(MemberClient member) {
    assertThat(
            member
                .kv()
                .deleteRange(DeleteRangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build())
                .getDeleted())
        .isPositive();
  }

  private static void compact(MemberClient member, long revision) {
    assertThat(
            member
                .kv()
                .compact(
                    CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build()))
        .isNotNull();
  }

  private static String downgrade(MemberClient member, DowngradeAction action, String version) {
    return member
        .maintenance()
        .downgrade(DowngradeRequest.newBuilder().setAction(action).setVersion(version).build())
        .getVersion();
  }

  private static List<AlarmMember> alarm(
      MemberClient member, AlarmAction action, long id, AlarmType type) {
    return member
        .maintenance()
        .alarm(AlarmRequest.newBuilder().setAction(action).setMemberID(id).setAlarm(type).build())
        .getAlarmsList();
  }

  private static StatusResponse status(MemberClient member) {
    return member.maintenance().status(StatusRequest.getDefaultInstance());
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("deadline").isLessThan(deadline);
      LockSupport.parkNanos(1_000_000);
    }
  }
}
