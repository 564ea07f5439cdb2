package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.balsa.kv.proto.lock.UnlockRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Waiting for a lock while the leader stops. */
@Timeout(180)
@Tag("slow")
final class LockFailoverTest {
  @TempDir private Path dir;

  @Test
  void waiterKeepsQueuePositionAfterReconnect() throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      int leader = cluster.awaitLeader().number();
      int stays = (leader + 1) % 3;
      try (MemberClient atLeader = new MemberClient(cluster, leader);
          MemberClient atFollower = new MemberClient(cluster, stays)) {
        LockResponse held = atFollower.lock().lock(request(atFollower.grant(60)));
        long lease = atFollower.grant(60);
        ListenableFuture<LockResponse> cutOff = atLeader.lockAsync().lock(request(lease));
        cluster.await(() -> atFollower.queue("job").size() == 2);
        ListenableFuture<LockResponse> last =
            atFollower.lockAsync().lock(request(atFollower.grant(60)));
        cluster.await(() -> atFollower.queue("job").size() == 3);

        cluster.member(leader).stop();
        assertThatThrownBy(() -> cutOff.get(30, TimeUnit.SECONDS))
            .hasMessageContaining(KvError.SERVER_STOPPED.text());

        // The waiter reconnects to another member with the same lease and keeps its position in the
        // queue.
        ListenableFuture<LockResponse> again = atFollower.lockAsync().lock(request(lease));
        unlock(atFollower, held.getKey());
        LockResponse second = again.get(30, TimeUnit.SECONDS);
        assertThat(last.isDone()).isFalse();
        unlock(atFollower, second.getKey());
        assertThat(last.get(30, TimeUnit.SECONDS).getKey())
            .isEqualTo(atFollower.queue("job").get(0).getKey());
      }
    }
  }

  private static void unlock(MemberClient client, ByteString key) {
    var _ = client.lock().unlock(UnlockRequest.newBuilder().setKey(key).build());
  }

  private static LockRequest request(long lease) {
    return LockRequest.newBuilder().setName(ByteString.copyFromUtf8("job")).setLease(lease).build();
  }
}
