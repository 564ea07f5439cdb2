package io.balsa.kv.server;

import static io.balsa.kv.server.Jetcd.bytes;
import static io.balsa.kv.server.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmRequest.AlarmAction;
import io.balsa.kv.testkit.cluster.Cluster;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Maintenance;
import io.etcd.jetcd.maintenance.AlarmMember;
import io.etcd.jetcd.maintenance.AlarmType;
import io.etcd.jetcd.maintenance.SnapshotResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** All calls of jetcd's Maintenance API. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class JetcdMaintenanceTest {
  private Cluster cluster;
  private Client client;
  private Maintenance maintenance;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 3);
    client = Jetcd.connect(cluster);
    maintenance = client.getMaintenanceClient();
  }

  @AfterAll
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void everyMemberReportsItsStatus() throws Exception {
    join(client.getKVClient().put(bytes("status"), bytes("1")));
    Set<Long> leaders = new HashSet<>();
    for (int i = 0; i < 3; i++) {
      StatusResponse status = join(maintenance.statusMember(cluster.member(i).clientUrl()));
      leaders.add(status.getLeader());
      assertThat(status.getVersion()).matches("3\\.\\d+\\.\\d+");
      assertThat(status.getDbSize()).isPositive();
      assertThat(status.getDbSizeInUse()).isPositive();
      assertThat(status.getRaftTerm()).isPositive();
      assertThat(status.getRaftIndex()).isPositive();
      assertThat(status.getRaftAppliedIndex()).isPositive();
      assertThat(status.getErrorList()).isEmpty();
      assertThat(status.isLearner()).isFalse();
    }
    assertThat(leaders).hasSize(1);
  }

  @Test
  void allMembersReturnSameHash() throws Exception {
    long revision =
        join(client.getKVClient().put(bytes("hash"), bytes("1"))).getHeader().getRevision();
    Set<Integer> hashes = new HashSet<>();
    for (int i = 0; i < 3; i++) {
      int member = i;
      // A linearizable read waits until this member has applied the put.
      try (Client one = Client.builder().endpoints(cluster.member(member).clientUrl()).build()) {
        join(one.getKVClient().get(bytes("hash")));
      }
      hashes.add(join(maintenance.hashKV(cluster.member(member).clientUrl(), revision)).getHash());
    }
    assertThat(hashes).hasSize(1);
  }

  @Test
  void everyMemberCanBeDefragmented() throws Exception {
    for (int i = 0; i < 3; i++) {
      assertThat(join(maintenance.defragmentMember(cluster.member(i).clientUrl()))).isNotNull();
    }
  }

  @Test
  void alarmsAreListedAndDisarmed() throws Exception {
    long id =
        join(maintenance.statusMember(cluster.member(1).clientUrl())).getHeader().getMemberId();
    try (MemberClient plain = new MemberClient(cluster, 1)) {
      plain
          .maintenance()
          .alarm(
              AlarmRequest.newBuilder()
                  .setAction(AlarmAction.ACTIVATE)
                  .setMemberID(id)
                  .setAlarm(io.balsa.kv.proto.AlarmType.NOSPACE)
                  .build());
    }
    assertThatThrownBy(() -> join(client.getKVClient().put(bytes("full"), bytes("1"))))
        .hasStackTraceContaining("database space exceeded");
    AlarmMember alarm = new AlarmMember(id, AlarmType.NOSPACE);
    assertThat(join(maintenance.listAlarms()).getAlarms())
        .singleElement()
        .satisfies(raised -> {
          assertThat(raised.getMemberId()).isEqualTo(id);
          assertThat(raised.getAlarmType()).isEqualTo(AlarmType.NOSPACE);
        });
    assertThat(join(maintenance.alarmDisarm(alarm)).getAlarms()).hasSize(1);
    assertThat(join(maintenance.listAlarms()).getAlarms()).isEmpty();
    join(client.getKVClient().put(bytes("full"), bytes("1")));
  }

  @Test
  void snapshotIsWrittenToStreamOrObserver() throws Exception {
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    assertThat(join(maintenance.snapshot(whole))).isEqualTo(whole.size()).isPositive();
    CompletableFuture<Long> size = new CompletableFuture<>();
    maintenance.snapshot(new Sizes(size));
    assertThat(join(size)).isPositive();
  }

  @Test
  void moveLeaderTransfersLeadership() throws Exception {
    int leader = cluster.awaitLeader().number();
    int next = (leader + 1) % 3;
    long target =
        join(maintenance.statusMember(cluster.member(next).clientUrl())).getHeader().getMemberId();
    try (Client atLeader = Client.builder().endpoints(cluster.member(leader).clientUrl()).build()) {
      join(atLeader.getMaintenanceClient().moveLeader(target));
    }
    cluster.await(() -> cluster.awaitLeader().number() == next);
    assertThat(join(maintenance.statusMember(cluster.member(next).clientUrl())).getLeader())
        .isEqualTo(target);
  }

  /** Adds up the sizes of a snapshot's chunks. */
  private static final class Sizes implements StreamObserver<SnapshotResponse> {
    private final CompletableFuture<Long> sum;
    private long soFar;

    Sizes(CompletableFuture<Long> sum) {
      this.sum = sum;
    }

    @Override
    public void onNext(SnapshotResponse response) {
      soFar += response.getBlob().size();
    }

    @Override
    public void onError(Throwable failure) {
      sum.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      sum.complete(soFar);
    }
  }
}
