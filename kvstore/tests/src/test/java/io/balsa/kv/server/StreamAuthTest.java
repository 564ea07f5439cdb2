package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.HashRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.election.CampaignRequest;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Permissions of long-running calls (locks, elections, range streams) and of maintenance calls. */
@Timeout(120)
@Tag("slow")
final class StreamAuthTest {
  @TempDir private Path dir;
  private Cluster cluster;
  private ManagedChannel channel;
  private AuthClient root;
  private AuthClient ada;

  @BeforeEach
  void enableAuth() throws Exception {
    cluster = TestClusters.start(dir, 1);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(0).clientPort())
            .usePlaintext()
            .build();
    AuthClient anonymous = new AuthClient(channel);
    root = anonymous.enableAuth();
    ada = anonymous.as("ada");
  }

  @AfterEach
  void stop() throws Exception {
    channel.shutdownNow();
    cluster.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static void assertDenied(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining(KvError.PERMISSION_DENIED.text());
  }

  /** Lock and unlock propose several commands after their handler has returned. Each must carry the user. */
  @Test
  void lockAndUnlockCheckUsersPermissions() {
    LockResponse lock =
        ada.locks().lock(LockRequest.newBuilder().setName(bytes("ada/lock")).build());
    assertThat(lock.getKey().toStringUtf8()).startsWith("ada/lock/");
    assertDenied(() -> ada.locks().lock(LockRequest.newBuilder().setName(bytes("others")).build()));
    assertDenied(
        () -> ada.locks().unlock(UnlockRequest.newBuilder().setKey(bytes("others/1")).build()));
    assertThat(
            ada.locks()
                .unlock(UnlockRequest.newBuilder().setKey(lock.getKey()).build())
                .hasHeader())
        .isTrue();
  }

  @Test
  void electionChecksUsersPermissions() {
    CampaignRequest.Builder campaign = CampaignRequest.newBuilder().setValue(bytes("me"));
    assertThat(ada.elections().campaign(campaign.setName(bytes("ada/e")).build()).hasLeader())
        .isTrue();
    assertDenied(() -> ada.elections().campaign(campaign.setName(bytes("others")).build()));
    assertDenied(
        () -> ada.elections().leader(LeaderRequest.newBuilder().setName(bytes("others")).build()));
    assertThat(
            root.elections()
                .leader(LeaderRequest.newBuilder().setName(bytes("ada/e")).build())
                .getKv()
                .getValue())
        .isEqualTo(bytes("me"));
  }

  @Test
  void rangeStreamRequiresReadPermission() {
    var _ = ada.kv().put(PutRequest.newBuilder().setKey(bytes("ada/1")).build());
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(bytes("ada/"));
    assertThat(
            ada.kv()
                .rangeStream(range.setRangeEnd(bytes("ada0")).build())
                .next()
                .getRangeResponse()
                .getCount())
        .isEqualTo(1);
    assertDenied(() -> ada.kv().rangeStream(range.setRangeEnd(bytes("b")).build()).hasNext());
  }

  @Test
  void alarmDowngradeHashAndSnapshotRequireRoot() {
    AlarmRequest raise =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setAlarm(AlarmType.NOSPACE)
            .build();
    assertDenied(() -> ada.maintenance().alarm(raise));
    assertDenied(() -> ada.maintenance().hash(HashRequest.getDefaultInstance()));
    assertDenied(() -> ada.maintenance().snapshot(SnapshotRequest.getDefaultInstance()).hasNext());
    assertDenied(() -> ada.maintenance().downgrade(DowngradeRequest.getDefaultInstance()));
    assertThat(root.maintenance().alarm(raise).getAlarmsCount()).isEqualTo(1);
    assertThat(root.maintenance().snapshot(SnapshotRequest.getDefaultInstance()).hasNext())
        .isTrue();
  }
}
