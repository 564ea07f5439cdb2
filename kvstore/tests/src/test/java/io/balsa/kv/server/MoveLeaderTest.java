package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.MoveLeaderResponse;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.request.ForwardingReplica;
import io.balsa.kv.request.Replica;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leadership transfer through the Maintenance service. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class MoveLeaderTest {
  private Cluster cluster;

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 3);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void leaderTransfersLeadershipToRequestedMember() {
    for (int round = 0; round < 3; round++) {
      int leader = cluster.awaitLeader().number();
      int target = (leader + 1) % 3;
      try (MemberClient atLeader = new MemberClient(cluster, leader);
          MemberClient atTarget = new MemberClient(cluster, target)) {
        long targetId = idOf(atTarget);
        MoveLeaderResponse moved = move(atLeader, targetId);
        assertThat(moved.hasHeader()).isFalse();
        StatusResponse status = atLeader.maintenance().status(StatusRequest.getDefaultInstance());
        assertThat(status.getLeader()).isEqualTo(targetId);
        assertThat(cluster.awaitLeader().number()).isEqualTo(target);
      }
    }
  }

  @Test
  void transferToCurrentLeaderChangesNothing() {
    int leader = cluster.awaitLeader().number();
    try (MemberClient atLeader = new MemberClient(cluster, leader)) {
      assertThat(move(atLeader, idOf(atLeader)).hasHeader()).isFalse();
      assertThat(cluster.awaitLeader().number()).isEqualTo(leader);
    }
  }

  @Test
  void transferRequiresLeaderAndKnownMember() {
    int leader = cluster.awaitLeader().number();
    try (MemberClient atLeader = new MemberClient(cluster, leader);
        MemberClient atFollower = new MemberClient(cluster, (leader + 1) % 3)) {
      assertFails(KvError.NOT_LEADER, atFollower, idOf(atFollower));
      assertFails(KvError.NOT_LEADER, atFollower, 12345); // A follower doesn't check the target.
      assertFails(KvError.BAD_LEADER_TRANSFEREE, atLeader, 12345);
      assertFails(KvError.BAD_LEADER_TRANSFEREE, atLeader, 0);
      assertThat(cluster.awaitLeader().number()).isEqualTo(leader);
    }
  }

  @Test
  void transferToStoppedMemberTimesOut(@TempDir Path other) throws Exception {
    try (Cluster three = TestClusters.start(other, 3)) {
      int leader = three.awaitLeader().number();
      int down = (leader + 1) % 3;
      long downId = MemberId.of(three.member(down).server().node().status().self()).value();
      three.member(down).stop();
      try (MemberClient atLeader = new MemberClient(three, leader)) {
        assertFails(KvError.LEADER_TRANSFER_TIMEOUT, atLeader, downId);
      }
      assertThat(three.awaitLeader().number()).isEqualTo(leader);
    }
  }

  /** The entry that enables authentication is applied only when the leader waits for a read barrier. */
  @Test
  void leaderCatchesUpBeforeItConcludesThatAuthenticationIsOff(@TempDir Path other)
      throws Exception {
    AtomicBoolean isBehind = new AtomicBoolean();
    MemberEnvironment lagging =
        new MemberEnvironment() {
          @Override
          public Replica replica(Replica node) {
            return new ForwardingReplica(node) {
              @Override
              public CompletableFuture<Long> readBarrier() {
                return isBehind.get()
                    ? propose(CommandCodec.encode(AuthCommandBuilders.enable()))
                        .thenCompose(applied -> node.readBarrier())
                    : node.readBarrier();
              }
            };
          }
        };
    try (Cluster one = TestClusters.stopped(other, 1);
        KvServer server = KvServer.start(one.member(0).config("--bcrypt-cost=4"), lagging)) {
      server.ready().get();
      AuthClient anonymous = new AuthClient(server.channel());
      anonymous.addUser("root");
      anonymous.grantRole("root", "root");
      long self = MemberId.of(server.node().status().self()).value();
      MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(self).build();
      isBehind.set(true);
      MemberClient.assertFails(
          KvError.USER_EMPTY, () -> anonymous.maintenance().moveLeader(request));
    }
  }

  private static long idOf(MemberClient client) {
    return client
        .maintenance()
        .status(StatusRequest.getDefaultInstance())
        .getHeader()
        .getMemberId();
  }

  private static MoveLeaderResponse move(MemberClient client, long target) {
    return client
        .maintenance()
        .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target).build());
  }

  private static void assertFails(KvError error, MemberClient client, long target) {
    assertThatThrownBy(() -> move(client, target))
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getDescription()).isEqualTo(error.text());
              assertThat(e.getStatus().getCode().value()).isEqualTo(error.code().number());
            });
  }
}
